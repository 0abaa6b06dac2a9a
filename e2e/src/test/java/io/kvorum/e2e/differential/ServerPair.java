package io.kvorum.e2e.differential;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/// Two fresh servers to compare: etcd as the reference, and the subject, usually Kvorum.
///
/// Their data is stored in a memory-backed directory if there is one, because tens of thousands of
/// fsyncs to disk would take minutes.
record ServerPair(
    Path directory,
    ServerProcess referenceProcess,
    ServerProcess subjectProcess,
    ServerDriver reference,
    ServerDriver subject)
    implements AutoCloseable {
  private static final Path TMPFS = Path.of("/dev/shm");

  /// These settings give a minimum lease TTL of 6 s, so leases survive a brief machine stall.
  private static final String[] SLOW_ELECTIONS = {
    "--heartbeat-interval=400", "--election-timeout=4000"
  };

  /// These settings give a minimum lease TTL of one second.
  private static final String[] FAST_ELECTIONS = {
    "--heartbeat-interval=50", "--election-timeout=500"
  };

  /// Starts the current etcd and Kvorum.
  static ServerPair start() throws IOException {
    return start(Implementation.ETCD, Implementation.KVORUM);
  }

  static ServerPair start(Implementation reference, Implementation subject) throws IOException {
    return start(reference, subject, SLOW_ELECTIONS);
  }

  /// Starts two servers with cheap password hashing.
  ///
  /// @param tokens the value of `--auth-token`
  static ServerPair startForAuth(String tokens) throws IOException {
    return start(
        Implementation.ETCD, Implementation.KVORUM, "--bcrypt-cost=4", "--auth-token=" + tokens);
  }

  static ServerPair startWithShortLeases() throws IOException {
    return start(Implementation.ETCD, Implementation.KVORUM, FAST_ELECTIONS);
  }

  /// Starts both concurrently, because a new etcd waits several seconds before electing itself.
  private static ServerPair start(Implementation reference, Implementation subject, String... flags)
      throws IOException {
    Path directory = freshDirectory();
    Path referenceDirectory = subdirectory(directory, "reference");
    Path subjectDirectory = subdirectory(directory, "subject");
    CompletableFuture<ServerProcess> started =
        CompletableFuture.supplyAsync(() -> {
          try {
            return reference.start(referenceDirectory, flags);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    ServerProcess subjectProcess = subject.start(subjectDirectory, flags);
    ServerProcess referenceProcess = started.join();
    return new ServerPair(
        directory,
        referenceProcess,
        subjectProcess,
        new ServerDriver(reference, referenceProcess.endpoint()),
        new ServerDriver(subject, subjectProcess.endpoint()));
  }

  private static Path freshDirectory() throws IOException {
    return Files.isWritable(TMPFS)
        ? Files.createTempDirectory(TMPFS, "kvorum-differential-")
        : Files.createTempDirectory("kvorum-differential-");
  }

  private static Path subdirectory(Path directory, String name) throws IOException {
    return Files.createDirectory(directory.resolve(name));
  }

  @Override
  public void close() throws IOException {
    reference.close();
    subject.close();
    referenceProcess.close();
    subjectProcess.close();
    Directories.delete(directory);
  }
}
