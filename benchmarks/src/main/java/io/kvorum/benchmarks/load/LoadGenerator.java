package io.kvorum.benchmarks.load;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import java.io.IOException;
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
/// the servers; the calling thread just keeps time. Linux only.
public final class LoadGenerator implements AutoCloseable {
  private static final int LARGEST_ANSWER = Integer.MAX_VALUE;
  private static final int WINDOW = 4 << 20; // HTTP/2 flow-control window, in bytes
  private static final long ENDING_SECONDS = 30;

  private final LoadPlan plan;
  private final Progress progress;
  private final List<EventLoopGroup> loops = new ArrayList<>(); // single-threaded
  private final List<Meter> meters = new ArrayList<>(); // one per loop
  private final List<Connection> connections = new ArrayList<>();

  public LoadGenerator(LoadPlan plan, Progress progress) {
    this.plan = plan;
    this.progress = progress;
    for (int i = 0; i < plan.loops(); i++) {
      loops.add(new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory()));
      meters.add(new Meter());
    }
    for (int i = 0; i < plan.connections(); i++) {
      int loop = i % plan.loops();
      String endpoint = plan.endpoints().get(i % plan.endpoints().size());
      connections.add(
          new Connection(
              connect(endpoint, loops.get(loop)), loops.get(loop).next(), meters.get(loop)));
    }
  }

  private ManagedChannel connect(String endpoint, EventLoopGroup loop) {
    NettyChannelBuilder channel = NettyChannelBuilder.forTarget(endpoint);
    plan.access().prepare(channel);
    return channel
        .eventLoopGroup(loop)
        .channelType(EpollSocketChannel.class)
        .directExecutor()
        .disableRetry()
        .flowControlWindow(WINDOW)
        .maxInboundMessageSize(LARGEST_ANSWER)
        .build();
  }

  /// Runs the workload to completion.
  ///
  /// @throws IOException if operations hang or a process cannot be measured
  public LoadResult run(Workload workload) throws IOException, InterruptedException {
    Running running = start(workload);
    List<LoadResult.Second> timeline = new ArrayList<>();
    long next = System.nanoTime();
    for (long second = 1; second <= plan.warmUp().toSeconds(); second++) {
      next += TimeUnit.SECONDS.toNanos(1);
      timeline.add(LoadResult.Second.of(tallyAt(next)));
      progress.warming(second, plan, timeline.getLast());
    }
    for (long pid : plan.servers()) {
      ProcessCost.resetPeak(pid);
    }
    ProcessCost loaderBefore = ProcessCost.of(ownPid());
    ProcessCost serversBefore = ProcessCost.of(plan.servers());
    Map<String, Double> threadsBefore = serverThreads();
    long begun = System.nanoTime();
    Tally total = Tally.empty();
    for (long second = 1; second <= plan.measured().toSeconds(); second++) {
      next += TimeUnit.SECONDS.toNanos(1);
      Tally tally = tallyAt(next);
      total = total.plus(tally);
      timeline.add(LoadResult.Second.of(tally));
      progress.measuring(second, plan, timeline.getLast());
    }
    double seconds = (System.nanoTime() - begun) / 1e9;
    LoadResult result =
        new LoadResult(
            plan,
            seconds,
            total,
            timeline,
            ProcessCost.of(ownPid()).since(loaderBefore.cpuSeconds()),
            ProcessCost.of(plan.servers()).since(serversBefore.cpuSeconds()),
            since(threadsBefore, serverThreads()));
    long unfinished = running.stop();
    if (unfinished > 0) {
      throw new IOException(unfinished + " operations did not finish");
    }
    progress.done();
    return result;
  }

  /// Starts the workload. It runs until stopped, regardless of the durations in the plan.
  Running start(Workload workload) {
    CountDownLatch ended = new CountDownLatch(plan.slots());
    List<Slot> slots = slots(workload, ended);
    long interval = plan.slotIntervalNanos();
    for (int i = 0; i < slots.size(); i++) {
      slots.get(i).start(interval * i / slots.size());
    }
    return new Running(slots, ended);
  }

  /// A running workload.
  record Running(List<Slot> slots, CountDownLatch ended) {
    /// Stops the workload and waits for in-flight operations.
    ///
    /// @return the number of operations that did not finish in time
    long stop() throws InterruptedException {
      slots.forEach(Slot::stop);
      return ended.await(ENDING_SECONDS, TimeUnit.SECONDS) ? 0 : ended.getCount();
    }
  }

  private List<Slot> slots(Workload workload, CountDownLatch ended) {
    SplittableRandom random = new SplittableRandom(plan.slots());
    List<Slot> slots = new ArrayList<>();
    for (int i = 0; i < plan.slots(); i++) {
      Connection connection = connections.get(i % connections.size());
      Caller caller = workload.caller(connection, i, random.split());
      slots.add(new Slot(connection, caller, plan.slotIntervalNanos(), ended));
    }
    return slots;
  }

  /// Sleeps until `nanos`, then collects the stats of all event loops.
  Tally tallyAt(long nanos) throws IOException, InterruptedException {
    TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    Tally sum = Tally.empty();
    for (int i = 0; i < meters.size(); i++) {
      EventLoop loop = loops.get(i).next();
      try {
        sum = sum.plus(loop.submit(meters.get(i)::take).get(ENDING_SECONDS, TimeUnit.SECONDS));
      } catch (ExecutionException | TimeoutException e) {
        throw new IOException("an event loop is unresponsive", e);
      }
    }
    return sum;
  }

  private Map<String, Double> serverThreads() throws IOException {
    Map<String, Double> all = new HashMap<>();
    for (long pid : plan.servers()) {
      ProcessCost.threads(pid).forEach((name, seconds) -> all.merge(name, seconds, Double::sum));
    }
    return all;
  }

  private static Map<String, Double> since(Map<String, Double> before, Map<String, Double> now) {
    Map<String, Double> spent = new HashMap<>();
    now.forEach((name, seconds) -> spent.put(name, seconds - before.getOrDefault(name, 0.0)));
    return spent;
  }

  private static long ownPid() {
    return ProcessHandle.current().pid();
  }

  @Override
  public void close() {
    connections.forEach(connection -> connection.channel().shutdownNow());
    for (EventLoopGroup loop : loops) {
      var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }
}
