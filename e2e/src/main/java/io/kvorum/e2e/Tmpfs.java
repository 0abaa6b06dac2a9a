package io.kvorum.e2e;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A small in-memory file system for disk-full tests.
public final class Tmpfs implements AutoCloseable {
  private static final int BLOCK_BYTES = 64 << 10;

  private final Path root;

  private Tmpfs(Path root) {
    this.root = root;
  }

  /// Whether this process has permission to mount a tmpfs.
  public static boolean isAvailable(Path directory) throws IOException {
    Path probe = Files.createDirectory(directory.resolve("probe"));
    try {
      mount(probe, 1).close();
      return true;
    } catch (IOException e) {
      System.out.println(e.getMessage());
      return false;
    } finally {
      Files.delete(probe);
    }
  }

  public static Tmpfs mount(Path root, int mebibytes) throws IOException {
    Processes.run(
        "mount",
        "-t",
        "tmpfs",
        "-o",
        "size=" + mebibytes + "m",
        "tmpfs",
        Files.createDirectories(root).toString());
    return new Tmpfs(root);
  }

  public Path root() {
    return root;
  }

  public void resize(int mebibytes) throws IOException {
    Processes.run("mount", "-o", "remount,size=" + mebibytes + "m", root.toString());
  }

  /// Fills the file system until no space is left.
  public void fill() throws IOException {
    byte[] block = new byte[BLOCK_BYTES];
    try (OutputStream filler = Files.newOutputStream(root.resolve("filler"))) {
      while (true) {
        filler.write(block);
      }
    } catch (IOException e) {
      if (!String.valueOf(e.getMessage()).contains("No space left")) {
        throw e;
      }
    }
  }

  /// Fills the file system until about `mebibytes` are left.
  public void fillUntilFree(int mebibytes) throws IOException {
    byte[] block = new byte[BLOCK_BYTES];
    long excessBytes = Files.getFileStore(root).getUsableSpace() - ((long) mebibytes << 20);
    try (OutputStream filler =
        Files.newOutputStream(
            root.resolve("filler"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      for (; excessBytes > 0; excessBytes -= block.length) {
        filler.write(block);
      }
    }
  }

  /// Releases the space that [#fill] or [#fillUntilFree] used.
  public void freeSpace() throws IOException {
    Files.delete(root.resolve("filler"));
  }

  @Override
  public void close() throws IOException {
    Processes.run("umount", root.toString());
  }
}
