package io.kvorum.cli.warmup;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.common.Threads;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.KvorumSettings;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.member.WarmUpLoad;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One run of [SyntheticLoad] against a [ScratchCluster] (decision 36). All of its threads are in a
/// [group of their own][Threads#newGroup], whose events the program does not log.
public final class ScratchWarmUp implements WarmUpLoad.Run {
  private static final Logger log = LoggerFactory.getLogger(ScratchWarmUp.class);

  /// C2 compiles a method after 5,000 calls or more, and each member gets half of the steps.
  private static final int WARM_UP_STEPS = 12_000;

  private static final int TRAINING_STEPS = 1_200;

  /// What the launcher gives a member with 1 GiB of memory, less a survivor space.
  private static final long MIN_HEAP_BYTES = 240L << 20;

  private static final long MIN_FREE_DISK_BYTES = 1L << 30;

  /// The share of `--warm-up-timeout` for the load. The rest is for closing the scratch cluster.
  private static final double LOAD_SHARE = 0.9;

  private static final Duration TRAINING_TIMEOUT = Duration.ofMinutes(10);

  private final CompletableFuture<Void> finished = new CompletableFuture<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  /// Starts a run, which ends after `steps` or after `timeout`.
  ScratchWarmUp(
      Path directory, ScratchCluster.Options options, SyntheticLoad.Steps steps, Duration timeout) {
    stopped.completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS);
    Thread.ofPlatform()
        .group(Threads.newGroup("warm-up"))
        .name("warm-up")
        .daemon()
        .start(() -> {
          try {
            run(directory, options, steps);
            finished.complete(null);
          } catch (IOException | InterruptedException | RuntimeException | Error e) {
            finished.completeExceptionally(e);
          }
        });
  }

  /// Implements [WarmUpLoad], with the parts of the request path that the real member uses.
  public static Optional<WarmUpLoad.Run> start(
      MemberConfig config, boolean isAuthEnabled, Path directory) {
    if (Runtime.getRuntime().maxMemory() < MIN_HEAP_BYTES
        || FileOperations.usableBytes(config.identity().dataDirectory()) < MIN_FREE_DISK_BYTES
        || !hasC2()) {
      log.atInfo()
          .addKeyValue(
              "reason",
              hasC2()
                  ? "that needs 1 GiB of memory, and 1 GiB of free disk space"
                  : "the JVM's C2 compiler is off, as it is by default below one core")
          .log("not warming up");
      return Optional.empty();
    }
    var options =
        new ScratchCluster.Options(
            config.listeners().clientUrls().stream()
                .map(url -> usesTls(url) ? "https" : "http")
                .distinct()
                .toList(),
            config.listeners().peerUrls().stream().anyMatch(ScratchWarmUp::usesTls),
            config.get(KvorumSettings.AUDIT_LOG).isPresent());
    var steps =
        isAuthEnabled
            ? new SyntheticLoad.Steps(0, WARM_UP_STEPS)
            : new SyntheticLoad.Steps(WARM_UP_STEPS, 0);
    long millis = (long) (LOAD_SHARE * config.get(KvorumSettings.WARM_UP_TIMEOUT).toMillis());
    return Optional.of(new ScratchWarmUp(directory, options, steps, Duration.ofMillis(millis)));
  }

  /// Runs all parts of the request path, for the startup cache, and waits for that.
  public static void train(Path directory) {
    var options = new ScratchCluster.Options(List.of("http", "https"), true, false);
    var steps = new SyntheticLoad.Steps(TRAINING_STEPS, TRAINING_STEPS);
    new ScratchWarmUp(directory, options, steps, TRAINING_TIMEOUT).finished().join();
  }

  private static boolean usesTls(ListenUrl url) {
    return url.scheme().usesTls();
  }

  /// The launcher turns C2 off below one core.
  private static boolean hasC2() {
    return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
        .getVMOption("TieredStopAtLevel")
        .getValue()
        .equals("4");
  }

  private void run(Path directory, ScratchCluster.Options options, SyntheticLoad.Steps steps)
      throws IOException, InterruptedException {
    PrivateFiles.createDirectories(directory);
    try (ScratchCluster cluster = new ScratchCluster()) {
      cluster.start(directory, options, stopped);
      if (stopped.isDone()) {
        stopped.join(); // throws if a member has failed
      } else {
        awaitLoad(SyntheticLoad.start(steps, cluster.clientUrls()));
      }
    } finally {
      FileOperations.deleteTree(directory);
    }
  }

  private void awaitLoad(Process load) throws IOException, InterruptedException {
    try {
      CompletableFuture.anyOf(stopped, load.onExit()).join();
      if (!stopped.isDone() && load.exitValue() != 0) {
        throw new IOException("the load has failed: " + load.errorReader().readLine());
      }
    } finally {
      load.destroyForcibly().waitFor();
    }
  }

  @Override
  public CompletableFuture<Void> finished() {
    return finished;
  }

  @Override
  public void close() {
    stopped.complete(null);
    try {
      finished.join();
    } catch (RuntimeException e) {
      log.atWarn().addKeyValue("error", e.getCause()).log("failed to warm up");
    }
  }
}
