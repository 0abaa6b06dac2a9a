package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.CreateWatchRequest.Option;
import io.kvorum.mvcc.watch.SimulatedHistory.Op;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs a hub with its event loops, workers and clients on one thread. The seed determines writes,
/// compactions, creates, cancels, progress requests, slow clients and task order. A [WatcherModel]
/// checks every message on arrival.
final class WatchSimulation {
  private static final int LOOPS = 2;
  private static final int MAX_STREAMS = 6;

  private final SplittableRandom random;
  private final SimulatedHistory history = new SimulatedHistory(2);
  private final TaskQueue workers = new TaskQueue();
  private final List<TaskQueue> loops = List.of(new TaskQueue(), new TaskQueue());
  private final WatchLimits limits;
  private final WatchHub hub;
  private final List<Client> clients = new ArrayList<>();
  private final List<ChangeSet> unpublished = new ArrayList<>();
  private int compactedCancels;
  private int progressNotifications;
  private int events;

  WatchSimulation(long seed) {
    random = new SplittableRandom(seed);
    limits =
        new WatchLimits(
            new WatchLimits.Ring(3_000, 16, pick(500, 1_500)),
            new WatchLimits.Slice(5, 2_000),
            new WatchLimits.LargeRevision(900, 500),
            pick(1, 600, 2_000),
            new WatchLimits.RunBudget(4, 3, pick(1, 256, 32 << 10, 1 << 20)));
    hub = new WatchHub(history, -1, limits, workers, () -> 0);
  }

  private int pick(int... choices) {
    return choices[random.nextInt(choices.length)];
  }

  int compactedCancels() {
    return compactedCancels;
  }

  int progressNotifications() {
    return progressNotifications;
  }

  int events() {
    return events;
  }

  int historyReads() {
    return history.readCount();
  }

  void run(int steps) {
    for (int step = 0; step < steps; step++) {
      step();
      assertThat(hub.ringBytes()).isLessThanOrEqualTo(limits.ring().maxBytes());
      assertThat(hub.pendingBytes()).isLessThanOrEqualTo(LOOPS * limits.maxPendingBytes());
    }
    settle();
  }

  private void step() {
    switch (random.nextInt(14)) {
      case 0, 1, 2 -> write();
      case 3 -> publish();
      case 4 -> openOrClose();
      case 5, 6 -> client(Client::create);
      case 7 -> client(Client::cancelOne);
      case 8 -> client(Client::requestProgress);
      case 9 -> client(client -> client.stream.tick());
      case 10, 11 -> client(Client::requestMore);
      case 12 -> maybeCompact();
      default -> {}
    }
    for (int tasks = random.nextInt(4); tasks > 0; tasks--) {
      int queue = random.nextInt(LOOPS + 1);
      (queue == LOOPS ? workers : loops.get(queue)).runOne();
    }
  }

  private void write() {
    List<Op> ops = new ArrayList<>();
    for (int op = random.nextInt(1, 4); op > 0; op--) {
      String key = key();
      ops.add(random.nextInt(3) == 0 ? Op.delete(key) : Op.put(key, "v" + random.nextInt(100)));
    }
    history.write(ops).ifPresent(unpublished::add);
    if (random.nextBoolean()) {
      publish();
    }
  }

  private void publish() {
    // Sometimes publish only the new revision, as after a snapshot install.
    List<ChangeSet> published = random.nextInt(20) == 0 ? List.of() : unpublished;
    hub.publish(published, history.currentRevision(), history.compactedRevision());
    unpublished.clear();
  }

  private void maybeCompact() {
    if (random.nextInt(4) == 0) {
      long low = Math.max(history.compactedRevision() + 1, history.currentRevision() - 30);
      if (low <= history.currentRevision()) {
        history.compact(random.nextLong(low, history.currentRevision() + 1));
        publish();
      }
    }
  }

  private void openOrClose() {
    if (clients.size() < MAX_STREAMS && random.nextInt(3) > 0) {
      clients.add(new Client(loops.get(random.nextInt(LOOPS))));
    } else if (!clients.isEmpty() && random.nextInt(3) == 0) {
      clients.remove(random.nextInt(clients.size())).close();
    }
  }

  /// A call ends if the history loses the events that it is sending.
  private void closeInterrupted() {
    List<Client> interrupted = clients.stream().filter(it -> it.sink.isInterrupted()).toList();
    interrupted.forEach(Client::close);
    clients.removeAll(interrupted);
  }

  private void client(Consumer<Client> action) {
    if (!clients.isEmpty()) {
      action.accept(clients.get(random.nextInt(clients.size())));
    }
  }

  private String key() {
    return String.valueOf((char) ('a' + random.nextInt(6)));
  }

  /// Runs all tasks, then checks that every watcher got all its events and nothing is left open.
  private void settle() {
    publish();
    for (Client client : clients) {
      client.sink.allow(RecordingSink.UNBOUNDED);
      client.stream.onReady();
    }
    TaskQueue.runAll(loops.get(0), loops.get(1), workers);
    closeInterrupted();
    TaskQueue.runAll(loops.get(0), loops.get(1), workers);
    for (Client client : clients) {
      client.assertComplete();
      client.assertStreamProgress();
    }
    assertThat(hub.stats().slowWatchers()).isZero();
    assertThat(hub.stats().pendingEvents()).isZero();
    assertThat(hub.stats().streams()).isEqualTo(clients.size());
    assertThat(hub.stats().watchers())
        .isEqualTo(clients.stream().mapToLong(c -> c.watchers.size() + c.terminated.size()).sum());
    assertThat(hub.pendingBytes()).isZero();
    clients.forEach(Client::close);
    assertThat(hub.stats().streams()).isZero();
    assertThat(hub.stats().watchers()).isZero();
  }

  /// One client stream, with a model of each of its watchers.
  private final class Client {
    private final RecordingSink sink = new RecordingSink(random.nextInt(4));
    private final WatchStream stream;
    private final Map<Long, WatcherModel> watchers = new LinkedHashMap<>();
    private final Map<Long, WatcherModel> terminated = new LinkedHashMap<>();
    private final ArrayDeque<CreateWatchRequest> pendingCreates = new ArrayDeque<>();
    private boolean progressed;
    private boolean closed;

    Client(TaskQueue loop) {
      sink.setTenant("tenant" + random.nextInt(2));
      sink.observe(this::receive);
      stream = hub.open(sink, loop);
      sink.attach(stream, loop);
      sink.setMaxListBytes(pick(0, 40, Integer.MAX_VALUE));
    }

    private CreateWatchRequest randomCreate() {
      ByteString from = ByteString.copyFromUtf8(key());
      ByteString to =
          switch (random.nextInt(4)) {
            case 0 -> ByteString.copyFrom(new byte[] {0});
            case 1 -> ByteString.copyFromUtf8(key() + "~");
            default -> ByteString.EMPTY;
          };
      CreateWatchRequest.WatcherId id =
          random.nextInt(4) == 0
              ? new CreateWatchRequest.WatcherId.Explicit(random.nextInt(-2, 12))
              : new CreateWatchRequest.WatcherId.Auto();
      CreateWatchRequest.Start start =
          random.nextInt(3) == 0
              ? new CreateWatchRequest.Start.Now()
              : new CreateWatchRequest.Start.At(random.nextLong(history.currentRevision() + 6));
      Set<Option> options = EnumSet.noneOf(Option.class);
      for (Option option : Option.values()) {
        if (random.nextInt(4) == 0) {
          options.add(option);
        }
      }
      return new CreateWatchRequest(id, KeyRange.of(from, to), start, options);
    }

    private void create() {
      pendingCreates.add(randomCreate());
      stream.create(pendingCreates.getLast());
    }

    private void cancelOne() {
      stream.cancel(random.nextInt(-2, 12));
    }

    private void requestMore() {
      boolean wasReady = sink.isReady();
      sink.allow(random.nextInt(1, 8));
      if (!wasReady) {
        stream.onReady();
      }
    }

    private void close() {
      sink.abandon();
      stream.close();
      closed = true;
    }

    private void receive(WatchMessage message) {
      assertThat(closed).isFalse();
      switch (message) {
        case WatchMessage.Created(long id, long revision) -> {
          assertThat(watchers).doesNotContainKey(id);
          assertThat(terminated).doesNotContainKey(id);
          watchers.put(id, new WatcherModel(history, pendingCreates.remove(), revision));
        }
        case WatchMessage.Rejected _ -> pendingCreates.remove();
        case WatchMessage.Denied _ -> throw new AssertionError("nobody denies anything here");
        case WatchMessage.Events told -> {
          requireWatcher(watchers.get(told.recipient().watchId())).onEvents(told);
          events += told.events().size();
        }
        case WatchMessage.ChunkedEvents _ -> throw new AssertionError("recorded as Events");
        case WatchMessage.Progress(long id, long revision) -> {
          requireWatcher(watchers.get(id)).onProgress(revision);
          progressNotifications++;
        }
        case WatchMessage.StreamProgress(long revision) -> {
          assertThat(terminated).isEmpty();
          assertThat(watchers).isNotEmpty();
          watchers.values().forEach(watcher -> watcher.onProgress(revision));
          progressed = true;
          progressNotifications++;
        }
        case WatchMessage.Compacted(long id, long revision) -> {
          WatcherModel watcher = requireWatcher(watchers.remove(id));
          watcher.onCompacted(revision);
          terminated.put(id, watcher);
          compactedCancels++;
        }
        case WatchMessage.Canceled(long id, long _) ->
            assertThat(watchers.remove(id) != null || terminated.remove(id) != null).isTrue();
      }
    }

    private static WatcherModel requireWatcher(@Nullable WatcherModel watcher) {
      if (watcher == null) {
        throw new AssertionError("a message for a watcher that does not exist");
      }
      return watcher;
    }

    private void requestProgress() {
      stream.requestProgress();
    }

    private void assertComplete() {
      watchers.forEach(
          (id, watcher) -> assertThat(watcher.isComplete()).as("watcher %s", id).isTrue());
    }

    private void assertStreamProgress() {
      progressed = false;
      stream.requestProgress();
      boolean due =
          terminated.isEmpty()
              && !watchers.isEmpty()
              && watchers.values().stream()
                  .allMatch(w -> w.allowsProgressAt(history.currentRevision()));
      assertThat(progressed).isEqualTo(due);
    }
  }
}
