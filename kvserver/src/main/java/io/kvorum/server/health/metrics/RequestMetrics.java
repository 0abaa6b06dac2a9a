package io.kvorum.server.health.metrics;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommandOrBuilder;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.server.pipeline.WriteExecutor;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Instruments proposals, linearizable reads and lease requests. Thread-safe.
public final class RequestMetrics {
  /// Read index requests that take longer count as slow. This is etcd's read index retry interval.
  private static final long SLOW_READ_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private record DurationKey(String type, boolean succeeded) {}

  private final Meters meters;
  private final LongSupplier nanoClock;

  @SuppressWarnings("HashCollisions") // the member defines the types
  private final Map<DurationKey, Timer> durations = new ConcurrentHashMap<>();

  private final Counter failedProposals;
  private final Counter slowReads;
  private final Counter failedReads;
  private final Counter leaseRenewals;

  RequestMetrics(Meters meters, LongSupplier nanoClock) {
    this.meters = meters;
    this.nanoClock = nanoClock;
    failedProposals =
        meters.counter("etcd_server_proposals_failed_total", "Total number of failed proposals.");
    slowReads =
        meters.counter(
            "etcd_server_slow_read_indexes_total",
            "Read index requests that took more than 500 ms.");
    failedReads =
        meters.counter(
            "etcd_server_read_indexes_failed_total", "Total number of failed read index requests.");
    leaseRenewals =
        meters.counter("etcd_debugging_lease_renewed_total", "Total number of lease renewals.");
  }

  Map<Long, Long> proposalLatencies() {
    return Meters.bucketCounts(durations.values());
  }

  private Timer timerFor(DurationKey durationKey) {
    return durations.computeIfAbsent(
        durationKey,
        key ->
            meters.histogram(
                "etcd_server_request_duration_seconds",
                "Latency of proposals in seconds.",
                Meters.exponentialBuckets(Duration.ofMillis(1), 14),
                "type",
                key.type(),
                "success",
                String.valueOf(key.succeeded())));
  }

  /// Returns the name that etcd gives the request.
  private static String typeOf(LogCommandOrBuilder command) {
    if (!command.hasAuthChange()) {
      return CommandTraits.of(command.getCommandCase()).etcdName().orElse("Unknown");
    }
    return switch (command.getAuthChange().getChangeCase()) {
      case ENABLE -> "AuthEnable";
      case DISABLE -> "AuthDisable";
      case USER_ADD -> "AuthUserAdd";
      case USER_DELETE -> "AuthUserDelete";
      case USER_CHANGE_PASSWORD -> "AuthUserChangePassword";
      case USER_GRANT_ROLE -> "AuthUserGrantRole";
      case USER_REVOKE_ROLE -> "AuthUserRevokeRole";
      case ROLE_ADD -> "AuthRoleAdd";
      case ROLE_DELETE -> "AuthRoleDelete";
      case ROLE_GRANT_PERMISSION -> "AuthRoleGrantPermission";
      case ROLE_REVOKE_PERMISSION -> "AuthRoleRevokePermission";
      case CHANGE_NOT_SET -> "Unknown";
    };
  }

  /// etcd counts proposals that Raft dropped or that timed out, but not requests that it rejected
  /// beforehand. Its alert on this metric would otherwise fire because of one misbehaving client.
  private static boolean countsAsFailed(ProposalFailure failure) {
    return failure instanceof ProposalFailure.NoLeader
        || failure instanceof ProposalFailure.TimedOut
        || failure instanceof ProposalFailure.SupersededBySnapshot;
  }

  /// Decorates `submitter` to time each proposal.
  public WriteExecutor.Submitter instrument(WriteExecutor.Submitter submitter) {
    return (principal, command, loop, callback) -> {
      String type = typeOf(command);
      long startNanos = nanoClock.getAsLong();
      submitter.submit(
          principal,
          command,
          loop,
          new ProposalTracker.Callback() {
            @Override
            public void onApplied(ApplyResult result) {
              recordLatency(new DurationKey(type, true)); // as in etcd, even if it was rejected
              callback.onApplied(result);
            }

            @Override
            public void onFailed(ProposalFailure failure) {
              if (countsAsFailed(failure)) {
                failedProposals.increment();
              }
              recordLatency(new DurationKey(type, false));
              callback.onFailed(failure);
            }

            private void recordLatency(DurationKey outcome) {
              timerFor(outcome).record(nanoClock.getAsLong() - startNanos, TimeUnit.NANOSECONDS);
            }
          });
    };
  }

  /// Decorates `barrier` to count slow and failed read index requests.
  public LinearizableReads.Barrier instrumentReads(LinearizableReads.Barrier barrier) {
    return (loop, requirement, callback) -> {
      long startNanos = nanoClock.getAsLong();
      barrier.whenReady(
          loop,
          requirement,
          new LinearizableReads.Callback() {
            @Override
            public void onReadReady() {
              if (nanoClock.getAsLong() - startNanos > SLOW_READ_NANOS) {
                slowReads.increment();
              }
              callback.onReadReady();
            }

            @Override
            public void onFailure(ReadFailure failure) {
              failedReads.increment();
              callback.onFailure(failure);
            }
          });
    };
  }

  /// Decorates `lessor` to count lease renewals.
  public Lessor instrument(Lessor lessor) {
    return new Lessor() {
      @Override
      public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
        lessor.keepAlive(
            lease,
            loop,
            new Callback<>() {
              @Override
              public void onSuccess(KeepAliveResult response) {
                if (response instanceof KeepAliveResult.Renewed) {
                  leaseRenewals.increment();
                }
                callback.onSuccess(response);
              }

              @Override
              public void onFailure(LeaseFailure failure) {
                callback.onFailure(failure);
              }
            });
      }

      @Override
      public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
        lessor.timeToLive(lease, loop, callback);
      }
    };
  }
}
