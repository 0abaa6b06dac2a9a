package io.kvorum.e2e.cluster;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.SmallDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One member of a [Cluster], and its process if one runs. Only one thread at a time may start,
/// stop or change it. Any thread may ask for its state.
public final class ClusterMember implements AutoCloseable {
  /// The files of a member.
  ///
  /// @param disk the file system mounted at `directory/disk`, if there is one
  record Place(Path directory, Optional<SmallDisk> disk, Optional<ProcessFaults> processFaults) {}

  private static final int POLL_MILLIS = 20;
  static final String STATE_FLAG = "--initial-cluster-state=";

  private final int index;
  private final ServerKind kind;
  private final Place place;
  private final int clientPort;
  private final String peerUrl;
  private List<String> flags;
  private boolean isOut;
  private volatile @Nullable ServerProcess process; // none before the first start
  private boolean isClosed;

  ClusterMember(
      int index, ServerKind kind, Place place, String peerUrl, int clientPort, List<String> flags) {
    this.index = index;
    this.peerUrl = peerUrl;
    this.kind = kind;
    this.place = place;
    this.clientPort = clientPort;
    this.flags = List.copyOf(flags);
  }

  /// The number of the member, counted from 0.
  public int index() {
    return index;
  }

  public String name() {
    return Cluster.name(index);
  }

  /// The directory of the member. It contains the data in `disk/data`, and the output in
  /// `server.log`.
  public Path directory() {
    return place.directory();
  }

  /// The file with the output of all processes that this member has had.
  public Path output() {
    return place.directory().resolve("server.log");
  }

  /// The peer URL that the member advertises to the others.
  public String peerUrl() {
    return peerUrl;
  }

  /// The address `127.0.0.1:port` for clients.
  public String endpoint() {
    return "127.0.0.1:" + clientPort;
  }

  public boolean isRunning() {
    ServerProcess current = process;
    return current != null && current.isAlive();
  }

  OptionalLong pid() {
    ServerProcess current = process;
    return current != null && current.isAlive()
        ? OptionalLong.of(current.pid())
        : OptionalLong.empty();
  }

  /// Starts the process if none runs, and does not wait until it is healthy. Does nothing if this
  /// object is closed, or while the member does not belong to the cluster.
  public synchronized void start() throws IOException {
    if (!isRunning() && !isClosed && !isOut) {
      Map<String, String> environment =
          place.processFaults().isPresent() ? place.processFaults().get().environment() : Map.of();
      process = ServerProcess.spawn(kind, place.directory(), environment, clientPort, flags);
    }
  }

  /// Must be called after the member was removed from the cluster. Waits up to `limit` for its
  /// process to end by itself, and then kills it. Deletes its data. The member cannot be started
  /// before [#joinAgain].
  public synchronized void leave(Duration limit) throws IOException, InterruptedException {
    ServerProcess current = process;
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    while (current != null && current.isAlive() && System.nanoTime() < deadlineNanos) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    kill();
    process = null;
    isOut = true;
    Directories.delete(place.directory().resolve("disk").resolve("data"));
  }

  /// Whether the member was removed from the cluster.
  public synchronized boolean isOut() {
    return isOut;
  }

  /// Must be called after the member was added to the cluster again. From then on it can be
  /// started.
  public synchronized void joinAgain() {
    isOut = false;
    flags =
        flags.stream()
            .map(flag -> flag.startsWith(STATE_FLAG) ? STATE_FLAG + "existing" : flag)
            .toList();
  }

  /// Sends SIGKILL, and returns when the process has ended.
  public void kill() {
    ServerProcess current = process;
    if (current != null) {
      current.kill();
    }
  }

  /// Sends SIGTERM, and SIGKILL if the process still runs after `limit`. Returns whether SIGTERM
  /// was enough.
  public boolean terminate(Duration limit) throws InterruptedException {
    ServerProcess current = process;
    return current == null || !current.isAlive() || current.terminate(limit);
  }

  /// Whether the process has ended although nobody asked it to.
  public boolean hasEndedByItself() {
    ServerProcess current = process;
    return current != null && current.hasEndedByItself();
  }

  /// The separate disk with the member's data, if the cluster was started with such disks.
  public Optional<SmallDisk> disk() {
    return place.disk();
  }

  /// The faults that can be caused inside the member's process, if the cluster was started with
  /// them.
  public Optional<ProcessFaults> processFaults() {
    return place.processFaults();
  }

  /// Sends SIGSTOP.
  public void pause() throws IOException {
    ServerProcess current = process;
    if (current != null && current.isAlive()) {
      current.pause();
    }
  }

  /// Sends SIGCONT, which ends the effect of [#pause].
  public void resume() throws IOException {
    ServerProcess current = process;
    if (current != null && current.isAlive()) {
      current.resume();
    }
  }

  /// Waits until the member is healthy, which means that it has a leader.
  ///
  /// @throws IOException if its process ends, or was never started
  public void awaitHealthy() throws IOException {
    ServerProcess current = process;
    if (current == null) {
      throw new IOException(name() + " was never started");
    }
    current.awaitHealthy();
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    kill();
    try {
      if (place.disk().isPresent()) {
        place.disk().get().close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot unmount the disk of " + name(), e);
    }
  }
}
