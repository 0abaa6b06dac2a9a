package io.kvorum.cli.command;

import io.kvorum.common.FileOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A private temporary directory. It can hold secrets, so it is deleted even if the command is
/// interrupted.
public record ScratchDirectory(Path path) implements AutoCloseable {
  public static ScratchDirectory create() throws IOException {
    return createIn(Path.of(System.getProperty("java.io.tmpdir")));
  }

  public static ScratchDirectory createIn(Path parent) throws IOException {
    ScratchDirectory directory = new ScratchDirectory(Files.createTempDirectory(parent, "kvorum-"));
    Runtime.getRuntime().addShutdownHook(new Thread(directory::close));
    return directory;
  }

  @Override
  public void close() {
    try {
      FileOperations.deleteTree(path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
