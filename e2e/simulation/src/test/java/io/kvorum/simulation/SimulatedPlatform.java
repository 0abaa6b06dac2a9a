package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.NO_UNEXPLAINED_FAILURE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.kvorum.adoption.SimulatedEtcd;
import io.kvorum.cli.command.CommandHost;
import io.kvorum.cli.command.CommandRunner;
import io.kvorum.cli.command.CommandTree;
import io.kvorum.cli.ctl.Ctl;
import io.kvorum.cli.snapshot.SnapshotCommand;
import io.kvorum.client.core.RpcClient;
import io.kvorum.common.Threads;
import io.kvorum.server.config.Settings;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedDisk;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.machine.Timeline;
import io.kvorum.simulation.migration.Platform;
import io.kvorum.simulation.migration.Platform.Image;
import io.kvorum.simulation.migration.Platform.Job;
import io.kvorum.simulation.migration.Platform.Machine;
import io.kvorum.simulation.migration.Platform.Program;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Simulated machines in a network of their own, with the real servers and commands of Kvorum.
final class SimulatedPlatform implements Platform {
  private static final long MAX_EVENTS = 10_000_000;

  private final Scheduler scheduler;
  private final SimulatedNetwork network;
  private final SimulatedHost adminHost;
  private final SimulatedProcess process;
  private final SimulatedEtcd etcd = new SimulatedEtcd();
  private final List<SimulatedMachine> machines = new ArrayList<>();

  SimulatedPlatform(Scheduler scheduler) {
    this.scheduler = scheduler;
    this.network = new SimulatedNetwork();
    this.adminHost = network.addHost("admin", 1);
    this.process = adminHost.newProcess();
  }

  /// See [Simulation#run].
  static Simulation.Outcome run(
      long seed, Optional<PrintStream> out, Function<SimulatedPlatform, Runnable> scenario) {
    Timeline timeline = new Timeline(out);
    Scheduler scheduler = Scheduler.activate(seed, timeline);
    SimulatedPlatform platform = new SimulatedPlatform(scheduler);
    Thread main = platform.process.start("operator", scenario.apply(platform));
    return Simulation.runUntilExit(main, MAX_EVENTS);
  }

  /// Returns the nodes of all machines, in order.
  List<Node> nodes() {
    return machines.stream().map(machine -> machine.node).toList();
  }

  @Override
  public RandomGenerator random() {
    return scheduler.random();
  }

  @Override
  public long nowMillis() {
    return scheduler.nowNanos() / 1_000_000;
  }

  @Override
  public void sleep(long millis) {
    scheduler.sleep(millis * 1_000_000);
  }

  @Override
  public void fork(Runnable task) {
    process.start("client", task);
  }

  @Override
  public void record(String event, String details) {
    scheduler.timeline().record(event, () -> details);
  }

  @Override
  public List<Machine> addMachines(String prefix, int count) {
    TinyLimits limits = new TinyLimits();
    // Each node draws its own limits, but doctor is green only if the compared ones agree.
    Map<String, String> shared = limits.settings();
    shared
        .keySet()
        .removeIf(name -> !Settings.table().find(name).orElseThrow().comparison().isCompared());
    for (int i = 1; i <= count; i++) {
      Node node = new Node(network.addHost(prefix + i, 1), limits, () -> _ -> {});
      node.settings().putAll(shared);
      machines.add(new SimulatedMachine(node));
    }
    return List.copyOf(machines.subList(machines.size() - count, machines.size()));
  }

  @Override
  public List<Image> saveImages(List<Machine> selected) {
    return machines.stream().filter(selected::contains).map(SimulatedMachine::saveImage).toList();
  }

  @Override
  public boolean hasRealEtcd() {
    return false;
  }

  @Override
  public Job promote(List<String> arguments, Optional<BooleanSupplier> cutover) {
    @SuppressWarnings("InputStreamSlowMultibyteRead") // one word
    InputStream keyboard =
        new InputStream() {
          private @Nullable InputStream reply;

          @Override
          public int read() throws IOException {
            if (reply == null) {
              reply =
                  ByteString.copyFromUtf8(cutover.orElseThrow().getAsBoolean() ? "yes\n" : "no\n")
                      .newInput();
            }
            return reply.read();
          }
        };
    return runCommand(
        adminHost,
        Ctl::commands,
        Stream.concat(Stream.of("promote"), arguments.stream()).toList(),
        keyboard);
  }

  private Job runCommand(
      SimulatedHost host, CommandTree tree, List<String> arguments, InputStream in) {
    SimulatedProcess command = host.newProcess();
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(output, true, UTF_8);
    CommandTree onDisk =
        (context, all) ->
            tree.create(context, all).registerConverter(Path.class, host.disk()::getPath);
    command.start(
        "command",
        () -> {
          int status =
              CommandRunner.run(
                  onDisk,
                  new CommandHost(
                      in,
                      out,
                      out,
                      Map.of(),
                      () -> true,
                      CompletableFuture::new,
                      SimulatedPlatform::withThreads),
                  arguments);
          String text = output.toString(UTF_8);
          NO_UNEXPLAINED_FAILURE.check(
              !text.contains("\tat "), "%s has crashed: %s", arguments, text);
          record(
              arguments.getFirst() + (status == 0 ? " succeeded" : " failed"),
              text.replace('\n', '|'));
          command.kill();
        });
    return new ProcessJob(command, () -> output.toString(UTF_8), command::kill);
  }

  private static RpcClient.Builder withThreads(RpcClient.Builder builder) {
    return builder.threadFactory(Threads.poolFactory("grpc"));
  }

  @Override
  public RpcClient connect(RpcClient.Builder builder) {
    return builder.threadFactory(task -> process.newThread("grpc", task)).build();
  }

  @Override
  public void heal() {
    network.unblockAll();
    for (SimulatedMachine machine : machines) {
      machine.isCutOff = false;
      machine.node.process().ifPresent(running -> running.pause(0));
    }
  }

  private record ProcessJob(SimulatedProcess process, Supplier<String> text, Runnable killer)
      implements Job {
    @Override
    public boolean isRunning() {
      return process.isAlive();
    }

    @Override
    public String output() {
      return text.get();
    }

    @Override
    public void kill() {
      killer.run();
    }
  }

  private final class SimulatedMachine implements Machine {
    private final Node node;
    private final SimulatedHost host;
    private final Map<String, String> ownSettings;
    private boolean isCutOff;

    SimulatedMachine(Node node) {
      this.node = node;
      this.host = node.host();
      this.ownSettings = new LinkedHashMap<>(node.settings());
      node.allowRefusals();
    }

    @Override
    public String name() {
      return host.name();
    }

    @Override
    public String clientUrl() {
      return node.clientUrl();
    }

    @Override
    public String peerUrl() {
      return node.peerUrl();
    }

    @Override
    public String sourceUrl() {
      return node.clientUrl();
    }

    @Override
    public Path dataDirectory() {
      return host.disk().getPath(Node.DATA_DIRECTORY);
    }

    @Override
    public Job start(Program program, Map<String, String> settings) {
      SimulatedProcess server;
      if (program == Program.ETCD) {
        server = etcd.start(host, dataDirectory(), () -> isCutOff);
      } else {
        node.settings().clear();
        node.settings().putAll(ownSettings);
        node.settings().putAll(settings);
        node.supervise();
        server = node.process().orElseThrow();
      }
      return new ProcessJob(server, server::log, chance(0.3) ? host::cutPower : server::kill);
    }

    @Override
    public void stop() {
      node.holdGracefully();
      node.release();
    }

    @Override
    public void pause() {
      isCutOff = true;
      node.process().ifPresent(running -> running.pause(Duration.ofHours(1).toNanos()));
    }

    @Override
    public void isolate() {
      isCutOff = true;
      for (SimulatedMachine other : machines) {
        network.block(host, other.host);
        network.block(other.host, host);
      }
    }

    Image saveImage() {
      SimulatedDisk copy = host.disk().copy();
      return () -> host.mount(host.disk().overlaidWith(copy));
    }

    @Override
    public void wipe() {
      host.mount(new SimulatedDisk());
    }

    @Override
    public Job snapshot(Program program, List<String> arguments) {
      return runCommand(host, SnapshotCommand::commands, arguments, InputStream.nullInputStream());
    }
  }
}
