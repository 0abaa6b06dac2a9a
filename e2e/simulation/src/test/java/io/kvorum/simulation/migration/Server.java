package io.kvorum.simulation.migration;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.client.core.RpcClient;
import io.kvorum.simulation.migration.Platform.Image;
import io.kvorum.simulation.migration.Platform.Job;
import io.kvorum.simulation.migration.Platform.Machine;
import io.kvorum.simulation.migration.Platform.Program;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/// One member's machine, with the process that runs there and a client for it.
public final class Server implements AutoCloseable {
  static final String PASSWORD = "secret";
  static final String ROOT = "root:" + PASSWORD;

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

  private final Platform platform;
  private final Machine machine;
  private volatile Optional<Job> process = Optional.empty();
  private volatile Optional<RpcClient> client = Optional.empty();
  private volatile Program program = Program.KVORUM;
  private volatile Set<String> knownKeys = Set.of();
  private volatile long servedMillis = -1;
  private long startedMillis;
  private boolean hasSettled;
  private int settledStarts;

  /// What is known about an image of the data directory.
  ///
  /// @param keys those that it is known to contain
  record Volume(Set<String> keys, int settledStarts) {}

  public Server(Platform platform, Machine machine) {
    this.platform = platform;
    this.machine = machine;
  }

  public Machine machine() {
    return machine;
  }

  /// Returns the program of the latest start.
  Program program() {
    return program;
  }

  public boolean isRunning() {
    return process.filter(Job::isRunning).isPresent();
  }

  /// Returns the log of the latest start.
  String log() {
    return process.map(Job::output).orElse("");
  }

  public void start(Program next, Map<String, String> settings) {
    platform.record("start " + next, this + " " + settings.keySet());
    close();
    program = next;
    hasSettled = false;
    startedMillis = platform.nowMillis();
    process = Optional.of(machine.start(next, settings));
    client =
        Optional.of(
            platform.connect(
                RpcClient.builder(machine.clientUrl())
                    .credentials("root", PASSWORD)
                    .allowPlaintextCredentials()
                    .callTimeout(CALL_TIMEOUT)));
  }

  public void kill() {
    if (isRunning()) {
      platform.record("kill", toString());
      process.ifPresent(Job::kill);
    }
    close();
  }

  /// Stops the process, gracefully or not.
  public void stop() {
    if (isRunning() && platform.chance(0.25)) {
      platform.record("stop", toString());
      machine.stop();
    }
    kill();
  }

  /// Makes a call, and returns empty if it fails.
  @CanIgnoreReturnValue
  public <T> Optional<T> call(Function<RpcClient, CompletableFuture<T>> call) {
    try {
      return client.filter(_ -> isRunning()).map(call).map(CompletableFuture::join);
    } catch (CompletionException | CancellationException _) {
      return Optional.empty();
    }
  }

  /// Records the result of a linearizable call.
  void onServed(long sentMillis, Set<String> keys) {
    servedMillis = sentMillis;
    knownKeys = keys;
  }

  /// Returns whether the running process has served a call that was sent at that time or later.
  boolean hasServedSince(long millis) {
    return isRunning() && servedMillis >= Math.max(millis, startedMillis);
  }

  /// Records that all peers have had time to connect to this process.
  void onSettled() {
    if (!hasSettled && program == Program.KVORUM) {
      settledStarts++;
    }
    hasSettled = true;
  }

  /// Describes an image that is about to be taken.
  Volume describeVolume() {
    return new Volume(knownKeys, settledStarts + (hasSettled ? 0 : 1));
  }

  /// Returns whether the peers have seen a later start, which exposes a rollback (raft-M12).
  boolean isEvidentlyOld(Volume volume) {
    return settledStarts >= volume.settledStarts() + 1;
  }

  void wipe() {
    kill();
    machine.wipe();
    knownKeys = Set.of();
  }

  void unpack(Image image) {
    kill();
    image.unpack();
    knownKeys = Set.of();
  }

  /// Closes the client.
  @Override
  public void close() {
    Optional<RpcClient> closed = client;
    client = Optional.empty();
    closed.ifPresent(RpcClient::close);
  }

  @Override
  public String toString() {
    return machine.name();
  }
}
