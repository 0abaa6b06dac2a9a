package io.kvorum.e2e.differential;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/// Two new servers to compare: an etcd as the reference, and the subject, which is usually Kvorum.
///
/// Their data is kept in memory if the machine has a directory for that, because tens of thousands
/// of syncs to a disk would take minutes.
record ServerPair(
    Path directory,
    ServerProcess referenceProcess,
    ServerProcess subjectProcess,
    Peer reference,
    Peer subject)
    implements AutoCloseable {
  private static final Path MEMORY = Path.of("/dev/shm");

  /// With these settings, the shortest lease lives for 6 s. So it does not expire if the machine
  /// stalls for a moment.
  private static final String[] SLOW_ELECTIONS = {
    "--heartbeat-interval=400", "--election-timeout=4000"
  };

  /// With these settings, the shortest lease lives for one second.
  private static final String[] FAST_ELECTIONS = {
    "--heartbeat-interval=50", "--election-timeout=500"
  };

  /// Starts the current etcd and Kvorum.
  static ServerPair start() throws IOException {
    return start(Program.ETCD, Program.KVORUM);
  }

  static ServerPair start(Program reference, Program subject) throws IOException {
    return start(reference, subject, SLOW_ELECTIONS);
  }

  /// Starts two servers that check passwords fast.
  ///
  /// @param tokens the value of `--auth-token`
  static ServerPair startForUsers(String tokens) throws IOException {
    return start(Program.ETCD, Program.KVORUM, "--bcrypt-cost=4", "--auth-token=" + tokens);
  }

  static ServerPair startWithShortLeases() throws IOException {
    return start(Program.ETCD, Program.KVORUM, FAST_ELECTIONS);
  }

  /// Starts both at the same time, because a new etcd waits some seconds before it elects itself.
  private static ServerPair start(Program reference, Program subject, String... flags)
      throws IOException {
    Path directory = freshDirectory();
    Path referenceFolder = folder(directory, "reference");
    Path subjectFolder = folder(directory, "subject");
    CompletableFuture<ServerProcess> started =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return reference.start(referenceFolder, flags);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    ServerProcess subjectProcess = subject.start(subjectFolder, flags);
    ServerProcess referenceProcess = started.join();
    return new ServerPair(
        directory,
        referenceProcess,
        subjectProcess,
        new Peer(reference, referenceProcess.endpoint()),
        new Peer(subject, subjectProcess.endpoint()));
  }

  private static Path freshDirectory() throws IOException {
    return Files.isWritable(MEMORY)
        ? Files.createTempDirectory(MEMORY, "kvorum-differential-")
        : Files.createTempDirectory("kvorum-differential-");
  }

  private static Path folder(Path directory, String name) throws IOException {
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
