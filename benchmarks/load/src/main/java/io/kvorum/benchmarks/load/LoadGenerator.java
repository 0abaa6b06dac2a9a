package io.kvorum.benchmarks.load;

import io.grpc.ManagedChannel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Runs and measures a workload. Uses only a few event loops, because it shares the machine with
/// the servers; the calling thread just keeps time.
public final class LoadGenerator implements AutoCloseable {
  private static final int MAX_RESPONSE_BYTES = Integer.MAX_VALUE;
  private static final int FLOW_CONTROL_WINDOW = 4 << 20; // HTTP/2 flow-control window, in bytes
  private static final long TIMEOUT_SECONDS = 30;

  private final LoadPlan plan;
  private final ProgressBar progressBar;
  private final List<EventLoopGroup> eventLoops = new ArrayList<>(); // single-threaded
  private final List<StatsRecorder> recorders = new ArrayList<>(); // one per loop
  private final List<Connection> connections = new ArrayList<>();

  public LoadGenerator(LoadPlan plan, ProgressBar progressBar) {
    this.plan = plan;
    this.progressBar = progressBar;
    for (int i = 0; i < plan.eventLoops(); i++) {
      eventLoops.add(
          new MultiThreadIoEventLoopGroup(
              1, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory()));
      recorders.add(new StatsRecorder());
    }
    for (int i = 0; i < plan.connections(); i++) {
      int loop = i % plan.eventLoops();
      String endpoint = plan.endpoints().get(i % plan.endpoints().size());
      connections.add(
          new Connection(
              connect(endpoint, eventLoops.get(loop)),
              eventLoops.get(loop).next(),
              recorders.get(loop)));
    }
  }

  private ManagedChannel connect(String endpoint, EventLoopGroup loop) {
    return plan.dialer()
        .to(endpoint)
        .eventLoopGroup(loop)
        .channelType(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
        .directExecutor()
        .disableRetry()
        .flowControlWindow(FLOW_CONTROL_WINDOW)
        .maxInboundMessageSize(MAX_RESPONSE_BYTES)
        .build();
  }

  /// Runs the workload to completion.
  ///
  /// @throws IOException if operations hang or a process cannot be measured
  public LoadResult run(Workload workload) throws IOException, InterruptedException {
    RunningWorkload runningWorkload = start(workload);
    List<LoadResult.PerSecondStats> timeline = new ArrayList<>();
    long nextTickNanos = System.nanoTime();
    for (long second = 1; second <= plan.warmUp().toSeconds(); second++) {
      nextTickNanos += TimeUnit.SECONDS.toNanos(1);
      timeline.add(LoadResult.PerSecondStats.of(collectStatsAt(nextTickNanos)));
      progressBar.showWarmUp(second, plan, timeline.getLast());
    }
    for (long pid : plan.serverPids()) {
      ProcessUsage.resetPeak(pid);
    }
    double clientBefore = ownCpuSeconds();
    ProcessUsage serversBefore = ProcessUsage.of(plan.serverPids());
    Map<String, Double> threadsBefore = serverThreads();
    long startNanos = System.nanoTime();
    LoadStats total = LoadStats.empty();
    for (long second = 1; second <= plan.duration().toSeconds(); second++) {
      nextTickNanos += TimeUnit.SECONDS.toNanos(1);
      LoadStats stats = collectStatsAt(nextTickNanos);
      total = total.plus(stats);
      timeline.add(LoadResult.PerSecondStats.of(stats));
      progressBar.showMeasurement(second, plan, timeline.getLast());
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    LoadResult result =
        new LoadResult(
            plan,
            seconds,
            total,
            timeline,
            ownCpuSeconds() - clientBefore,
            ProcessUsage.of(plan.serverPids()).minusCpuSeconds(serversBefore.cpuSeconds()),
            difference(threadsBefore, serverThreads()));
    long unfinished = runningWorkload.stop();
    if (unfinished > 0) {
      throw new IOException(unfinished + " operations did not finish");
    }
    progressBar.clear();
    return result;
  }

  /// Starts the workload. It runs until stopped, regardless of the durations in the plan.
  RunningWorkload start(Workload workload) {
    CountDownLatch finished = new CountDownLatch(plan.slots());
    List<RequestSlot> slots = createSlots(workload, finished);
    long interval = plan.slotIntervalNanos();
    for (int i = 0; i < slots.size(); i++) {
      slots.get(i).start(interval * i / slots.size());
    }
    return new RunningWorkload(slots, finished);
  }

  /// A running workload.
  record RunningWorkload(List<RequestSlot> slots, CountDownLatch finished) {
    /// Stops the workload and waits for in-flight operations.
    ///
    /// @return the number of operations that did not finish in time
    long stop() throws InterruptedException {
      slots.forEach(RequestSlot::stop);
      return finished.await(TIMEOUT_SECONDS, TimeUnit.SECONDS) ? 0 : finished.getCount();
    }
  }

  private List<RequestSlot> createSlots(Workload workload, CountDownLatch finished) {
    SplittableRandom random = new SplittableRandom(); // a seed would repeat values between runs
    List<RequestSlot> slots = new ArrayList<>();
    for (int i = 0; i < plan.slots(); i++) {
      Connection connection = connections.get(i % connections.size());
      LoadWorker worker = workload.newWorker(connection, i, random.split());
      slots.add(new RequestSlot(connection, worker, plan.slotIntervalNanos(), finished));
    }
    return slots;
  }

  /// Sleeps until `nanos`, then collects the stats of all event loops.
  LoadStats collectStatsAt(long nanos) throws IOException, InterruptedException {
    TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    LoadStats sum = LoadStats.empty();
    for (int i = 0; i < recorders.size(); i++) {
      EventLoop loop = eventLoops.get(i).next();
      try {
        sum =
            sum.plus(
                loop.submit(recorders.get(i)::snapshotAndReset)
                    .get(TIMEOUT_SECONDS, TimeUnit.SECONDS));
      } catch (ExecutionException | TimeoutException e) {
        throw new IOException("an event loop is unresponsive", e);
      }
    }
    return sum;
  }

  private Map<String, Double> serverThreads() throws IOException {
    Map<String, Double> all = new HashMap<>();
    for (long pid : plan.serverPids()) {
      ProcessUsage.cpuSecondsByThread(pid)
          .forEach((name, seconds) -> all.merge(name, seconds, Double::sum));
    }
    return all;
  }

  private static Map<String, Double> difference(
      Map<String, Double> before, Map<String, Double> after) {
    Map<String, Double> delta = new HashMap<>();
    after.forEach((name, seconds) -> delta.put(name, seconds - before.getOrDefault(name, 0.0)));
    return delta;
  }

  private static double ownCpuSeconds() {
    return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e9;
  }

  @Override
  public void close() {
    connections.forEach(connection -> connection.channel().shutdownNow());
    for (EventLoopGroup loop : eventLoops) {
      var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }
}
