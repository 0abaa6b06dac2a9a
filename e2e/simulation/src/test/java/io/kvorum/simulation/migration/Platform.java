package io.kvorum.simulation.migration;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.client.core.RpcClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/// The machines, the network, and the clock of a [MigrationRun], either simulated or real.
public interface Platform {
  /// A server, or its command-line tools.
  enum Program {
    ETCD,
    KVORUM
  }

  /// A process that has been started.
  interface Job {
    boolean isRunning();

    /// Returns what it has printed or logged so far.
    String output();

    void kill();
  }

  /// A copy of one machine's data directory.
  interface Image {
    /// Copies the files back, over whatever the directory contains.
    void unpack();
  }

  /// A computer that runs one server at a time.
  interface Machine {
    String name();

    String clientUrl();

    String peerUrl();

    /// Returns the URL for standbys, which unlike [#clientUrl] is subject to partitions.
    String sourceUrl();

    Path dataDirectory();

    /// Starts a server, with settings in addition to its name, directory, and URLs.
    Job start(Program program, Map<String, String> settings);

    /// Stops the server as SIGTERM does.
    void stop();

    /// Suspends the server until [Platform#heal].
    void pause();

    /// Cuts the server off from all others until [Platform#heal].
    void isolate();

    /// Deletes the data directory.
    void wipe();

    /// Starts `kvorum snapshot` or `etcdutl snapshot`.
    Job snapshot(Program program, List<String> arguments);
  }

  RandomGenerator random();

  long nowMillis();

  void sleep(long millis);

  /// Runs `task` on a new thread. An exception fails the run.
  void fork(Runnable task);

  /// Counts an event, and adds it to the run's timeline.
  void record(String event, String details);

  List<Machine> addMachines(String prefix, int count);

  /// Copies the data directories at one instant.
  List<Image> saveImages(List<Machine> machines);

  /// Returns whether etcd is the real program. A simulated one serves only transactions, and needs
  /// a directory that `kvorum snapshot revert` has written.
  boolean hasRealEtcd();

  /// Starts `kvorum promote`.
  ///
  /// @param cutover for a planned promotion; returns whether it has succeeded
  Job promote(List<String> arguments, Optional<BooleanSupplier> cutover);

  /// Builds a client that uses this network.
  RpcClient connect(RpcClient.Builder builder);

  /// Ends all partitions and pauses.
  void heal();

  default boolean chance(double probability) {
    return random().nextDouble() < probability;
  }

  default <T> T anyOf(List<T> values) {
    return values.get(random().nextInt(values.size()));
  }

  default <T> List<T> shuffled(List<T> values) {
    List<T> copy = new ArrayList<>(values);
    Collections.shuffle(copy, random());
    return copy;
  }

  /// Sleeps for a random time, which is often very short.
  default void sleepUpTo(long millis) {
    sleep(1 + random().nextLong(chance(0.3) ? millis / 20 : millis));
  }

  /// Returns whether `condition` has held within the time.
  @CanIgnoreReturnValue
  default boolean await(long timeoutMillis, BooleanSupplier condition) {
    long endMillis = nowMillis() + timeoutMillis;
    while (!condition.getAsBoolean()) {
      if (nowMillis() >= endMillis) {
        return false;
      }
      sleep(10);
    }
    return true;
  }
}
