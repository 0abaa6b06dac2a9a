package io.kvorum.benchmarks.emulation;

import static io.kvorum.e2e.Polling.await;

import io.kvorum.e2e.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// An ext4 file system on a loop device, which can be as slow as a cloud volume. See
/// `e2e/links/volume.go`. Requires root and FUSE. Not thread-safe.
public final class Volume implements AutoCloseable {
  public static final Limits STANDARD = new Limits(3_000, 125e6);
  public static final Limits LARGE = new Limits(16_000, 1e9);
  private static final String SIZE = "50g";

  private final Path root;
  private final Path image;
  private final Path emulatorMount;
  private @Nullable Path device;
  private @Nullable Process emulator;

  /// The limits of a volume whose reads take 1 ms, and whose syncs take 2 ms.
  public record Limits(int operationsPerSecond, double bytesPerSecond) {}

  /// Creates a sparse file system beside the directory `root`, but does not mount it.
  public Volume(Path root) throws IOException {
    this.root = root;
    this.image = root.resolveSibling("volume.img");
    this.emulatorMount = Files.createDirectory(root.resolveSibling("emulator"));
    Processes.run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0", image.toString(), SIZE);
  }

  /// Mounts the file system anew, with nothing in the page cache. No process may be using it.
  ///
  /// @param limits empty for the speed of the machine's own disk
  public void mount(Optional<Limits> limits) throws IOException {
    close();
    if (limits.isPresent()) {
      emulator =
          new ProcessBuilder(
                  LinksProgram.build(),
                  "--volume",
                  image.toString(),
                  emulatorMount.toString(),
                  String.valueOf(limits.get().operationsPerSecond()),
                  String.valueOf(limits.get().bytesPerSecond()))
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      if (emulator.inputReader().readLine() == null) {
        throw new IOException("cannot mount " + emulatorMount);
      }
    }
    String file = (limits.isPresent() ? emulatorMount.resolve("volume") : image).toString();
    device = Path.of(Processes.run("losetup", "--find", "--show", "--direct-io=on", file).strip());
    var _ = Files.writeString(sysfs("queue/read_ahead_kb"), "128"); // as for other disks
    Processes.run("mount", device.toString(), root.toString());
  }

  /// Returns the number of reads that the device has completed since it was created.
  public long reads() throws IOException {
    return Long.parseLong(Files.readString(sysfs("stat")).strip().split(" +", 2)[0]);
  }

  private Path sysfs(String name) throws IOException {
    if (device == null) {
      throw new IOException("the volume is not mounted");
    }
    return Path.of("/sys/block").resolve(device.getFileName()).resolve(name);
  }

  /// Unmounts the file system.
  @Override
  public void close() throws IOException {
    if (device != null) {
      Processes.run("umount", root.toString());
      Processes.run("losetup", "--detach", device.toString());
      Path attachment = sysfs("loop");
      await("the loop device to be released").until(() -> !Files.exists(attachment));
      device = null;
    }
    if (emulator != null) {
      emulator.getOutputStream().close();
      var _ = emulator.onExit().join();
      emulator = null;
    }
  }
}
