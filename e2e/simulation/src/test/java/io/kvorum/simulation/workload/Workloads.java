package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.LEASE;
import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.simulation.check.AppliedHistory;
import io.kvorum.simulation.check.KvChecker;
import io.kvorum.simulation.check.LeaseModel;
import io.kvorum.simulation.check.LockModel;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.workload.Client.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/// The clients of one run, and what they share. Each is a thread that repeats its `step`.
public final class Workloads {
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(45);

  final Scheduler scheduler = Scheduler.current();
  final AppliedHistory history;
  final KvChecker kv;
  final LeaseModel leases;
  final LockModel locks;

  /// Leases that other clients may attach keys to, some of which have ended.
  final List<Long> sharedLeases = new ArrayList<>();

  final int keyCount = (int) scheduler.logUniform(3, 200);
  private final double largeValueShare;
  private final List<SimulatedProcess> processes = new ArrayList<>();
  private final List<Thread> writers = new ArrayList<>();
  private final List<WatchWorkload> watches = new ArrayList<>();
  private final int load;
  private final int burstCalls;
  private final Semaphore idle = new Semaphore(0);
  private long lastId;
  private int remainingBurstCalls;
  private boolean isStopping;

  /// @param load multiplies the number of key-value clients, and of the calls in a burst
  public Workloads(AppliedHistory history, int load) {
    this.load = load;
    this.largeValueShare = scheduler.logUniform(2, 40) / 100.0 / Math.sqrt(load);
    this.burstCalls = load * (int) scheduler.logUniform(30, 600);
    this.history = history;
    this.kv = new KvChecker(history);
    this.leases = new LeaseModel(history, kv);
    this.locks = new LockModel(history, kv);
  }

  /// Starts a random number of each kind of client in a new process on `host`.
  public void start(SimulatedHost host, Supplier<List<SimulatedHost>> members, boolean hasAuth) {
    SimulatedProcess process = host.newProcess();
    boolean isFirst = processes.isEmpty();
    processes.add(process);
    process.start(
        "main",
        () -> {
          Client client = new Client(members, "root");
          repeat(
              "kv",
              load * (int) scheduler.logUniform(2, 32),
              () -> new KvWorkload(this, client)::step);
          repeat(
              "lease", scheduler.random().nextInt(4), () -> new LeaseWorkload(this, client)::step);
          repeat(
              "reuse",
              scheduler.random().nextInt(8),
              () -> new LeaseWorkload(this, client)::reuseId);
          repeat("lock", scheduler.random().nextInt(6), () -> new LockWorkload(this, client)::step);
          if (isFirst) {
            repeat("compact", 1, () -> new KvWorkload(this, client)::compact);
            repeat("undo", 1, () -> new UndoWorkload(this, client)::step);
          }
          if (isFirst && hasAuth) {
            Client user = new Client(members, AuthWorkload.USER);
            repeat("auth", 1, () -> new AuthWorkload(this, client, user)::step);
            repeat("permission", 2, () -> new PermissionWorkload(this, user)::step);
            repeat("attach", 1, () -> new LeasePermissionWorkload(this, client, user)::step);
          }
          for (int i = scheduler.random().nextInt(4); i > 0; i--) {
            WatchWorkload watch = new WatchWorkload(this, client);
            watches.add(watch);
            process.start("watch-" + i, watch::run);
          }
        });
  }

  private void repeat(String name, int threads, Supplier<Runnable> workload) {
    for (int i = 0; i < threads; i++) {
      Runnable step = workload.get();
      writers.add(
          SimulatedProcess.current()
              .start(
                  name + "-" + i,
                  () -> {
                    while (!isStopping) {
                      step.run();
                    }
                  }));
    }
  }

  /// Makes the clients send requests back to back, and returns in the middle of that, so that a
  /// fault meets many in flight.
  public void burst() {
    remainingBurstCalls = burstCalls;
    idle.release(idle.getQueueLength());
    int untilRemaining = scheduler.random().nextInt(burstCalls / 2, burstCalls);
    for (int i = 0; i < 100 && remainingBurstCalls > untilRemaining; i++) {
      scheduler.sleepMillis(1, 5);
    }
  }

  /// Pauses between two requests, unless there is a burst.
  void think() {
    if (remainingBurstCalls > 0 || isStopping) {
      remainingBurstCalls--;
      return;
    }
    try {
      var _ = idle.tryAcquire(scheduler.logUniform(300, 10_000) * load, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  boolean isStopping() {
    return isStopping;
  }

  /// Stops the clients and makes the final checks. All faults must have ended.
  public void finish() {
    isStopping = true;
    idle.release(idle.getQueueLength());
    LIVENESS.check(
        scheduler.await(CATCH_UP_TIMEOUT, () -> writers.stream().noneMatch(Thread::isAlive)),
        "a client is stuck");
    LEASE.check(
        scheduler.await(LeaseWorkload.MAX_TTL.plusSeconds(10), leases::haveAllEnded),
        "an abandoned lease or one of its keys is left");
    LIVENESS.check(
        scheduler.await(
            CATCH_UP_TIMEOUT, () -> watches.stream().allMatch(WatchWorkload::isCaughtUp)),
        "a watch does not get its events");
    kv.finish();
    processes.forEach(SimulatedProcess::kill);
  }

  long nextId() {
    return ++lastId;
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static ByteString key(int number) {
    return bytes("k/" + Integer.toString(1000 + number).substring(1));
  }

  /// Returns a put of a unique value, which is sometimes large enough to be stored by reference.
  RequestOp put(ByteString key, long lease) {
    int padding = scheduler.chance(largeValueShare) ? scheduler.random().nextInt(2000, 5000) : 0;
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(key)
                .setValue(bytes("v" + nextId() + ".".repeat(padding)))
                .setLease(lease)
                .setPrevKv(scheduler.chance(0.3)))
        .build();
  }

  /// Sends a request with the method that fits it, and checks the outcome.
  @CanIgnoreReturnValue
  Reply<ResponseOp> execute(Client client, RequestOp request) {
    KvChecker.Call call = kv.begin(request);
    ResponseOp.Builder op = ResponseOp.newBuilder();
    Reply<ResponseOp> reply =
        switch (request.getRequestCase()) {
          case REQUEST_RANGE ->
              wrap(
                  client.call(KVGrpc.getRangeMethod(), request.getRequestRange()),
                  op::setResponseRange);
          case REQUEST_PUT ->
              wrap(client.call(KVGrpc.getPutMethod(), request.getRequestPut()), op::setResponsePut);
          case REQUEST_DELETE_RANGE ->
              wrap(
                  client.call(KVGrpc.getDeleteRangeMethod(), request.getRequestDeleteRange()),
                  op::setResponseDeleteRange);
          case REQUEST_TXN, REQUEST_NOT_SET ->
              wrap(client.call(KVGrpc.getTxnMethod(), request.getRequestTxn()), op::setResponseTxn);
        };
    reply
        .response()
        .ifPresentOrElse(
            response -> kv.onResponse(call, response, header(response).getRevision()),
            () -> kv.onFailure(call, reply.status()));
    return reply;
  }

  private static <T> Reply<ResponseOp> wrap(
      Reply<T> reply, Function<T, ResponseOp.Builder> setter) {
    return new Reply<>(reply.status(), reply.response().map(setter).map(ResponseOp.Builder::build));
  }

  static ResponseHeader header(ResponseOp response) {
    return switch (response.getResponseCase()) {
      case RESPONSE_RANGE -> response.getResponseRange().getHeader();
      case RESPONSE_PUT -> response.getResponsePut().getHeader();
      case RESPONSE_DELETE_RANGE -> response.getResponseDeleteRange().getHeader();
      case RESPONSE_TXN, RESPONSE_NOT_SET -> response.getResponseTxn().getHeader();
    };
  }
}
