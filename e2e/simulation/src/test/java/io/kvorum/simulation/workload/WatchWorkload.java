package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.WATCH;
import static io.kvorum.simulation.check.Violation.show;
import static io.kvorum.simulation.workload.Workloads.bytes;
import static io.kvorum.simulation.workload.Workloads.key;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchProgressRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.simulation.check.WatchModel;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.random.RandomGenerator;

/// Keeps a few watches on one stream. It stalls, asks for progress, and resumes on other members.
final class WatchWorkload {
  private final Workloads shared;
  private final Client client;
  private final Scheduler scheduler = Scheduler.current();
  private final RandomGenerator random = scheduler.random();

  /// A watch's ID is its position plus one.
  private final List<WatchModel> watches = new ArrayList<>();

  WatchWorkload(Workloads shared, Client client) {
    this.shared = shared;
    this.client = client;
    for (int count = random.nextInt(1, 6); watches.size() < count; ) {
      watches.add(newWatch(watches.size() + 1));
    }
  }

  private WatchModel newWatch(long id) {
    int first = random.nextInt(shared.keyCount);
    WatchCreateRequest.Builder request =
        WatchCreateRequest.newBuilder()
            .setWatchId(id)
            .setPrevKv(random.nextBoolean())
            .setProgressNotify(random.nextBoolean())
            .setFragment(scheduler.chance(0.2));
    switch (random.nextInt(3)) {
      case 0 -> request.setKey(bytes("a")).setRangeEnd(bytes("z"));
      case 1 -> request.setKey(key(first));
      default -> request.setKey(key(first)).setRangeEnd(key(first + 1 + random.nextInt(20)));
    }
    if (scheduler.chance(0.2)) {
      request.addFiltersValue(random.nextInt(2));
    }
    if (random.nextBoolean()) {
      long oldest = Math.max(1, shared.history.compactedRevision() - 2);
      request.setStartRevision(random.nextLong(oldest, shared.history.revision() + 3));
    }
    return new WatchModel(shared.history, request.build());
  }

  boolean isCaughtUp() {
    return watches.stream().allMatch(WatchModel::isCaughtUp);
  }

  /// Runs until the process is killed.
  void run() {
    while (true) {
      new Stream(client.anyMember()).run();
      if (!shared.isStopping() && scheduler.chance(0.3)) {
        int replaced = random.nextInt(watches.size());
        watches.set(replaced, newWatch(replaced + 1));
      }
    }
  }

  private final class Stream extends ClientCall.Listener<WatchResponse> {
    private final SimulatedHost member;
    private final ClientCall<WatchRequest, WatchResponse> call;
    private final List<WatchModel> created = new ArrayList<>();
    private final List<Event> fragments = new ArrayList<>();
    private Optional<Status> end = Optional.empty();
    private int progressRequests;
    private int progressResponses;
    private boolean isStalled;
    private boolean isReading = true;

    Stream(SimulatedHost member) {
      this.member = member;
      this.call = client.start(member, WatchGrpc.getWatchMethod(), CallOptions.DEFAULT, this);
    }

    /// Once the faults are over, it stays on its member, which then has to deliver everything.
    void run() {
      call.request(1);
      Queue<WatchModel> unsent = new ArrayDeque<>(watches);
      while (end.isEmpty() && (shared.isStopping() || !scheduler.chance(0.03))) {
        while (!unsent.isEmpty() && (unsent.size() == watches.size() || scheduler.chance(0.1))) {
          create(unsent.remove());
        }
        for (int left = random.nextInt(3); left > 0; left--) { // two start eager progress
          progressRequests++;
          call.sendMessage(
              WatchRequest.newBuilder()
                  .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                  .build());
        }
        scheduler.sleepMillis(5, 1_000);
        if (!shared.isStopping() && scheduler.chance(0.1)) {
          stall(unsent);
        }
      }
      Status status = end.orElse(Status.CANCELLED);
      end = Optional.of(status);
      call.cancel(null, null);
      client.recover(member, status);
    }

    /// Stops reading, and adds a watch while the member has events waiting for the others.
    private void stall(Queue<WatchModel> unsent) {
      isStalled = true;
      scheduler.sleepMillis(1_000, 15_000);
      if (!unsent.isEmpty()) {
        create(unsent.remove());
        scheduler.sleepMillis(1, 100);
      }
      isStalled = false;
      readMore();
    }

    private void create(WatchModel watch) {
      scheduler.timeline().print(() -> member + " <- Watch " + show(watch.resume()));
      call.sendMessage(WatchRequest.newBuilder().setCreateRequest(watch.resume()).build());
    }

    private void readMore() {
      if (!isStalled && !isReading) {
        isReading = true;
        call.request(1);
      }
    }

    @Override
    public void onMessage(WatchResponse response) {
      isReading = false;
      if (end.isEmpty()) {
        scheduler.timeline().print(() -> member + " -> Watch " + show(response));
        handle(response);
        readMore();
      }
    }

    private void handle(WatchResponse response) {
      long revision = response.getHeader().getRevision();
      if (response.getCanceled() && response.getCompactRevision() == 0) {
        end = Optional.of(Status.ABORTED.withDescription(response.getCancelReason()));
        return;
      }
      if (response.getWatchId() == -1) {
        onStreamProgress(revision);
        return;
      }
      WatchModel watch = watches.get((int) response.getWatchId() - 1);
      fragments.addAll(response.getEventsList());
      if (response.getCreated()) {
        created.add(watch);
        watch.onCreated(revision);
      } else if (response.getCanceled()) {
        scheduler.timeline().count("watch compacted");
        watch.onCompacted(response.getCompactRevision());
        end = Optional.of(Status.OUT_OF_RANGE);
      } else if (response.getFragment()) {
        scheduler.timeline().count("watch fragment");
      } else if (fragments.isEmpty()) {
        scheduler.timeline().count("watch progress notification");
        watch.onProgress(revision);
      } else {
        scheduler.timeline().count("watch events");
        watch.onEvents(fragments);
        fragments.clear();
      }
    }

    /// A notification does not say whether it is eager, but those that outnumber the requests are.
    private void onStreamProgress(long revision) {
      WATCH.check(progressRequests > 0, "%s reported progress without a request", member);
      boolean isEager = ++progressResponses > progressRequests;
      WATCH.check(!isEager || progressRequests > 1, "%s repeated progress for one request", member);
      scheduler.timeline().count(isEager ? "watch progress, eager" : "watch progress on request");
      created.forEach(watch -> watch.onProgress(revision));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end = end.or(() -> Optional.of(status));
    }
  }
}
