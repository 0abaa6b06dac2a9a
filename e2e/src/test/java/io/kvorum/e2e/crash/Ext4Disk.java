package io.kvorum.e2e.crash;

import static io.kvorum.e2e.Polling.await;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.PowerFailure;
import io.kvorum.e2e.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.opentest4j.TestAbortedException;

/// An ext4 file system on a loop device, whose power can be cut.
///
/// Unlike a [PowerFailure], a cut also loses unsynced renames and new files. It does not tear a
/// write, or lose one that has reached the device.
final class Ext4Disk implements AutoCloseable {
  private static final OptionalProgram MKFS =
      OptionalProgram.onPath("mkfs.ext4", "install e2fsprogs");
  private static final OptionalProgram PYTHON =
      OptionalProgram.onPath("python3", "install python3");

  /// `EXT4_IOC_SHUTDOWN` with `EXT4_GOING_FLAGS_NOLOGFLUSH`.
  private static final String SHUTDOWN =
      """
      import fcntl, os, struct, sys
      fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack("I", 2))
      """;

  private final String image;
  private final String root;

  /// Mounts a new file system on the directory `root`. Its sparse image is created beside it.
  ///
  /// @throws TestAbortedException if this process cannot use loop devices
  Ext4Disk(Path root) throws IOException {
    if (!Files.isWritable(Path.of("/dev/loop-control"))) {
      throw new TestAbortedException("requires loop devices: run as root");
    }
    this.root = root.toString();
    this.image = root + ".img";
    Processes.run(MKFS.require().toString(), "-q", image, "4G");
    mount();
  }

  /// By default, ext4 would make up for a missing fsync before some renames.
  private void mount() throws IOException {
    Processes.run("mount", "-o", "loop,noauto_da_alloc", image, root);
  }

  /// Makes everything durable.
  void sync() throws IOException {
    Processes.run("sync", "--file-system", root);
  }

  /// Makes all names durable, but not the unsynced contents, as ext4 does every five seconds.
  void commitJournal() throws IOException {
    Processes.run("sync", Files.createTempFile(Path.of(root), "commit", "").toString());
  }

  /// Stops the file system without flushing its data or its journal.
  void cutPower() throws IOException {
    Processes.run(PYTHON.require().toString(), "-c", SHUTDOWN, root);
  }

  /// Mounts the file system again, which replays its journal. No process may be using it.
  void restorePower() throws IOException {
    close();
    // A container that is starting holds a copy of every mount. Until it lets go, mounting the
    // image would only bring back the stopped file system.
    await("the loop device to be released")
        .until(() -> Processes.run("losetup", "--associated", image).isEmpty());
    mount();
  }

  @Override
  public void close() throws IOException {
    Processes.run("umount", root);
  }
}
