package io.kvorum.e2e.nemesis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.cluster.Route;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.simulation.migration.Platform;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingSupplier;

/// Gives a migration real processes of etcd and Kvorum. Their peers and standbys reach them through
/// proxies.
final class ProcessPlatform implements Platform, AutoCloseable {
  private final Path directory;
  private final Random random;
  private final long startNanos = System.nanoTime();
  private final List<ProcessMachine> machines = new ArrayList<>();
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private int files;

  ProcessPlatform(Path directory, long seed) {
    this.directory = directory;
    this.random = new Random(new SplittableRandom(seed).nextLong());
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public long nowMillis() {
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  @Override
  public void sleep(long millis) {
    run(() -> Thread.sleep(millis));
    checkNoFailure();
  }

  private void checkNoFailure() {
    Throwable cause = failure.get();
    if (cause != null) {
      throw new AssertionError(cause);
    }
  }

  @Override
  public void fork(Runnable task) {
    Thread.ofVirtual()
        .uncaughtExceptionHandler((_, cause) -> failure.compareAndSet(null, cause))
        .start(task);
  }

  @Override
  public void record(String event, String details) {
    System.out.printf("%7d %s %s%n", nowMillis(), event, details);
  }

  @Override
  public List<Machine> addMachines(String prefix, int count) {
    Cluster cluster =
        call(() ->
            Cluster.builder(directory.resolve(prefix))
                .server(ServerKind.ETCD)
                .size(count)
                .proxied()
                .discovery()
                .flags("--bcrypt-cost=4")
                .build());
    resources.push(cluster);
    for (int i = 0; i < count; i++) {
      machines.add(new ProcessMachine(prefix + (i + 1), cluster, i));
    }
    return List.copyOf(machines.subList(machines.size() - count, machines.size()));
  }

  @Override
  public List<Image> saveImages(List<Machine> selected) {
    List<ProcessMachine> all = machines.stream().filter(selected::contains).toList();
    all.forEach(it -> it.signal(it.member::pause));
    List<Image> images = all.stream().map(ProcessMachine::saveImage).toList();
    all.stream().filter(it -> !it.isPaused).forEach(it -> it.signal(it.member::resume));
    return images;
  }

  @Override
  public boolean hasRealEtcd() {
    return true;
  }

  @Override
  public Job promote(List<String> arguments, Optional<BooleanSupplier> cutover) {
    Path status = newPath("cutover");
    List<String> command = call(ServerKind::ctlCommand);
    command.add("promote");
    cutover.ifPresent(_ ->
        command.add(
            "--cutover=echo cutting over; until [ -s %1$s ]; do sleep 0.05; done; exit $(cat %1$s)"
                .formatted(status)));
    Job job = launch(command, arguments);
    fork(() -> {
      await(Integer.MAX_VALUE, () -> !job.isRunning() || job.output().contains("cutting over"));
      if (job.isRunning() && cutover.isPresent()) {
        String result = cutover.get().getAsBoolean() ? "0" : "1";
        run(() -> Files.writeString(status, result));
      }
      await(Integer.MAX_VALUE, () -> !job.isRunning());
      record("promote ended", job.output().replace('\n', '|'));
    });
    return job;
  }

  private Job launch(List<String> command, List<String> arguments) {
    Path output = newPath("output");
    ProcessBuilder builder =
        new ProcessBuilder(Stream.concat(command.stream(), arguments.stream()).toList());
    Process process =
        call(() ->
            Processes.start(builder.redirectErrorStream(true).redirectOutput(output.toFile())));
    Job job =
        new ProcessJob(process::isAlive, output, 0, () -> Processes.killTree(process.toHandle()));
    resources.push(job::kill);
    return job;
  }

  private Path newPath(String prefix) {
    return directory.resolve(prefix + ++files);
  }

  @Override
  public RpcClient connect(RpcClient.Builder builder) {
    return builder.build();
  }

  @Override
  public void heal() {
    machines.forEach(ProcessMachine::heal);
  }

  /// Ends all processes, and throws the first failure of a forked thread.
  @Override
  public void close() {
    resources.forEach(resource -> run(resource::close));
    checkNoFailure();
  }

  private static void run(Executable action) {
    assertDoesNotThrow(action);
  }

  private static <T> T call(ThrowingSupplier<T> action) {
    return assertDoesNotThrow(action);
  }

  /// @param offset where the process's output begins in the file
  private record ProcessJob(BooleanSupplier isAlive, Path file, int offset, Runnable killer)
      implements Job {
    @Override
    public boolean isRunning() {
      return isAlive.getAsBoolean();
    }

    @Override
    public String output() {
      return call(() -> Files.readString(file, ISO_8859_1)).substring(offset);
    }

    @Override
    public void kill() {
      killer.run();
    }
  }

  private final class ProcessMachine implements Machine {
    private final String name;
    private final Cluster cluster;
    private final int index;
    private final ClusterMember member;
    private final TcpProxy proxy;
    private boolean isPaused;

    ProcessMachine(String name, Cluster cluster, int index) {
      this.name = name;
      this.cluster = cluster;
      this.index = index;
      this.member = cluster.member(index);
      this.proxy =
          call(() ->
              TcpProxy.start(
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), member.clientPort())));
      resources.push(proxy);
      member.addFlags("--name=" + name);
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public String clientUrl() {
      return member.clientUrl();
    }

    @Override
    public String peerUrl() {
      return member.peerUrl();
    }

    @Override
    public String sourceUrl() {
      return "http://127.0.0.1:" + proxy.port();
    }

    @Override
    public Path dataDirectory() {
      return member.dataDirectory();
    }

    /// Returns once the process has logged something, which a simulated one does at once.
    @Override
    public Job start(Program program, Map<String, String> settings) {
      List<String> flags = new ArrayList<>();
      settings.forEach((setting, value) -> flags.add("--" + setting + "=" + value));
      int offset = Math.toIntExact(member.logFile().toFile().length());
      member.setCommand(call(ServerKind.valueOf(program.name())::command));
      run(() -> member.start(flags.toArray(String[]::new)));
      ServerProcess process = member.process();
      Job job = new ProcessJob(process::isAlive, member.logFile(), offset, process::kill);
      await(60_000, () -> !job.output().isEmpty());
      return job;
    }

    @Override
    public void stop() {
      var _ = call(() -> member.process().terminate(Duration.ofSeconds(3)));
    }

    @Override
    public void pause() {
      isPaused = true;
      signal(member::pause);
    }

    /// A server that refuses its directory can exit at any moment.
    private void signal(Executable action) {
      try {
        run(action);
      } catch (AssertionError e) {
        if (!await(1_000, () -> !member.isRunning())) {
          throw e;
        }
      }
    }

    @Override
    public void isolate() {
      Stream.of(TcpProxy.Direction.values()).forEach(proxy::block);
      for (int peer = 0; peer < cluster.members().size(); peer++) {
        cluster.network().block(new Route(index, peer));
        cluster.network().block(new Route(peer, index));
      }
    }

    void heal() {
      proxy.heal();
      cluster.network().heal();
      if (isPaused) {
        signal(member::resume);
      }
      isPaused = false;
    }

    Image saveImage() {
      Path image = newPath("image");
      copy(dataDirectory(), image);
      return () -> copy(image, dataDirectory());
    }

    private static void copy(Path from, Path to) {
      if (Files.exists(from)) {
        var _ =
            call(() ->
                Processes.run(
                    "cp",
                    "-aT",
                    "--sparse=always",
                    "--remove-destination",
                    from.toString(),
                    to.toString()));
      }
    }

    @Override
    public void wipe() {
      run(member::wipe);
    }

    @Override
    public Job snapshot(Program program, List<String> arguments) {
      if (program == Program.ETCD) {
        return launch(List.of(OptionalProgram.ETCDUTL.require().toString(), "snapshot"), arguments);
      }
      return launch(call(ServerKind::snapshotCommand), arguments);
    }
  }
}
