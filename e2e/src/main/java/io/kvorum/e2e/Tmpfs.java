package io.kvorum.e2e;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file system of a few MiB in memory, which tests can fill completely.
public final class Tmpfs implements AutoCloseable {
  private static final int BLOCK_BYTES = 64 << 10;

  private final Path root;

  private Tmpfs(Path root) {
    this.root = root;
  }

  /// Whether this process has the right to mount such a file system.
  public static boolean isAvailable(Path directory) throws IOException {
    Path probe = Files.createDirectory(directory.resolve("probe"));
    boolean mounted = run("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", probe.toString()) == 0;
    if (mounted) {
      new Tmpfs(probe).close();
    }
    Files.delete(probe);
    return mounted;
  }

  public static Tmpfs mount(Path root, int mebibytes) throws IOException {
    succeed(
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
    succeed("mount", "-o", "remount,size=" + mebibytes + "m", root.toString());
  }

  /// Takes all the space that is left.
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

  /// Frees the space that [#fill] took.
  public void freeSpace() throws IOException {
    Files.delete(root.resolve("filler"));
  }

  private static void succeed(String... command) throws IOException {
    int status = run(command);
    if (status != 0) {
      throw new IOException(String.join(" ", command) + " ended with status " + status);
    }
  }

  private static int run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int status = process.onExit().join().exitValue();
    if (!output.isEmpty()) {
      System.out.print(output);
    }
    return status;
  }

  @Override
  public void close() throws IOException {
    succeed("umount", root.toString());
  }
}
