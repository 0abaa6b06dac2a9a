package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.ClientException;
import io.kvorum.proto.etcd.SnapshotResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;

/// `snapshot save`: stores a backup of one member in a file.
///
/// The file gets its name when it is complete. Until then it is called like that, with `.part`.
final class SnapshotCommand {
  private static final int SECTOR_BYTES = 512;
  private static final int DIGEST_BYTES = 32;

  private SnapshotCommand() {}

  static Command save() {
    return new Command(
        "snapshot save",
        "<filename>",
        "Stores a backup of a member in a file.",
        List.of(),
        SnapshotCommand::save);
  }

  private static void save(Invocation call) {
    List<String> words = call.given().words();
    if (words.size() != 1) {
      throw Failure.badArguments("snapshot save expects one argument <filename>");
    }
    List<String> endpoints = call.endpoints();
    if (endpoints.size() != 1) {
      throw failure(
          "snapshot must be requested to one selected node, not multiple ["
              + String.join(" ", endpoints)
              + "]");
    }
    String name = words.get(0);
    String version = save(call, name);
    call.streams().output().append("Snapshot saved at " + name + "\n");
    if (!version.isEmpty()) {
      call.streams().output().append("Server version " + version + "\n");
    }
  }

  /// Returns the version of the storage format.
  private static String save(Invocation call, String name) {
    Path part = Path.of(Utf8.decode(name + ".part"));
    try (FileChannel file = open(part, name + ".part")) {
      SnapshotResponse last =
          Invocation.await(
              call.unhurriedClient().maintenance().snapshot(message -> write(message, file)));
      if (file.size() % SECTOR_BYTES != DIGEST_BYTES) {
        throw failure("sha256 checksum not found [bytes: " + file.size() + "]");
      }
      file.force(true);
      Files.move(part, Path.of(Utf8.decode(name)), StandardCopyOption.ATOMIC_MOVE);
      return last.getVersion();
    } catch (ClientException e) {
      throw failure(
          e.getCause() instanceof UncheckedIOException broken
              ? "could not write snapshot: " + broken.getMessage()
              : Problems.withCode(e));
    } catch (IOException e) {
      throw failure("could not store snapshot: " + e.getMessage());
    } finally {
      delete(part);
    }
  }

  private static FileChannel open(Path part, String name) {
    try {
      Files.deleteIfExists(part); // a leftover may have another mode, or other hard links
      return FileChannel.open(
          part,
          Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    } catch (IOException e) {
      throw failure("could not open " + name + " (open " + name + ": " + reason(e) + ")");
    }
  }

  private static String reason(IOException failure) {
    if (failure instanceof NoSuchFileException) {
      return "no such file or directory";
    }
    return failure instanceof AccessDeniedException
        ? "permission denied"
        : String.valueOf(failure.getMessage());
  }

  private static void write(SnapshotResponse message, FileChannel file) {
    try {
      ByteBuffer bytes = message.getBlob().asReadOnlyByteBuffer();
      while (bytes.hasRemaining()) {
        file.write(bytes);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  private static void delete(Path part) {
    try {
      Files.deleteIfExists(part);
    } catch (IOException e) {
      throw failure("could not delete " + part + ": " + e.getMessage());
    }
  }

  private static Failure failure(String message) {
    return new Failure(Failure.INTERRUPTED, message);
  }
}
