package io.kvorum.e2e.nemesis;

import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.history.CommittedHistory;
import io.kvorum.e2e.history.LeaseRecord;
import io.kvorum.e2e.history.Outcome.Completed;
import io.kvorum.e2e.history.Request;
import io.kvorum.e2e.history.WatchRecord;
import io.kvorum.proto.mvcc.Event;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// The requests of an API server with a third of a 500-node Kubernetes cluster. It renews node
/// leases, updates and deletes pods, creates events that expire, lists, and watches with previous
/// values. Everything is recorded for the checkers.
final class KubernetesLoad implements WatchObserver, AutoCloseable {
  private static final String PREFIX = "/registry/";
  private static final String PREFIX_END = "/registry0";
  private static final int NODES = 167;
  private static final int PODS = 5 * NODES;
  private static final int REQUESTS_PER_SECOND = 25;
  private static final int EVENTS_PER_LEASE = 20;
  private static final Duration EVENT_TTL = Duration.ofSeconds(30);

  private final String name;
  private final RpcClient client;
  private final Recorder recorder;
  private final SplittableRandom random;
  private final KvWorker worker;
  private final WatchRecord watched = new WatchRecord(PREFIX, PREFIX_END, 1);
  private final ClientWatcher watcher;
  private final List<LeaseRecord> leases = new ArrayList<>();
  private final Deque<String> eventKeys = new ArrayDeque<>();
  private long eventLease;
  private int writes;

  KubernetesLoad(String name, RpcClient client, Recorder recorder, SplittableRandom random) {
    this.name = name;
    this.client = client;
    this.recorder = recorder;
    this.random = random;
    this.worker = new KvWorker(name, client, recorder, random);
    this.watcher = client.watch().watch(WatchSpec.prefix(PREFIX).from(1).withPrevKv(), this);
  }

  /// Makes calls until `isStopped` returns true. Like controllers, it catches up after an outage.
  void run(BooleanSupplier isStopped) throws InterruptedException {
    long dueNanos = System.nanoTime();
    while (!isStopped.getAsBoolean()) {
      callOnce();
      dueNanos += (long) (random.nextExponential() * 1e9 / REQUESTS_PER_SECOND);
      TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
    }
  }

  private void callOnce() {
    int roll = random.nextInt(100);
    if (roll < 63) {
      update(key("leases", random.nextInt(NODES)), 900);
    } else if (roll < 65) {
      update(key("minions", random.nextInt(NODES)), 10_000);
    } else if (roll < 85) {
      update(key("pods", random.nextInt(PODS)), 10_000);
    } else if (roll < 87) {
      worker.delete(key("pods", random.nextInt(PODS)));
    } else if (roll < 99) {
      createEvent();
    } else {
      int first = random.nextInt(PODS);
      worker.read(new Request.Range(key("pods", first), key("pods", first + 50), false));
    }
  }

  private String key(String resource, int number) {
    return "%s%s/%s-%04d".formatted(PREFIX, resource, name, number);
  }

  private void update(String key, int bytes) {
    if (!worker.compareAndPut(key, Values.label(name + "-" + ++writes, bytes))) {
      worker.refresh(key);
    }
  }

  private void createEvent() {
    if (eventKeys.isEmpty()) {
      grantEventLease();
      return;
    }
    String key = eventKeys.removeFirst();
    String value = Values.label(key, 700);
    var _ =
        recorder.call(
            name,
            new Request.Put(key, value),
            () -> client.kv().put(KvWorker.putOf(key, value).lease(eventLease)),
            response -> Completed.write(response.getHeader().getRevision()));
  }

  private void grantEventLease() {
    long invokedNanos = System.nanoTime();
    var granted = recorder.callUnrecorded("grant", () -> client.lease().grant(EVENT_TTL));
    if (granted.isPresent()) {
      eventLease = granted.get().getID();
      for (int i = 0; i < EVENTS_PER_LEASE; i++) {
        eventKeys.add(LeaseHolder.PREFIX + name + "-" + ++writes);
      }
      leases.add(
          new LeaseRecord(eventLease, EVENT_TTL.toNanos(), List.copyOf(eventKeys))
              .recordRenewal(invokedNanos));
    }
  }

  @Override
  public synchronized void onEvents(List<Event> events) {
    watched.events(events.stream().map(ChangeArchive::toRecordedEvent).toList());
  }

  /// The events that are then missed become a violation.
  @Override
  public void onError(RpcException reason) {
    recorder.count("watch", reason.toString());
  }

  synchronized List<String> violations(CommittedHistory committed, long lastRevision) {
    return watched.violations(committed, lastRevision);
  }

  List<LeaseRecord> leases() {
    return leases;
  }

  @Override
  public void close() {
    watcher.close();
  }
}
