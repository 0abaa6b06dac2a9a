package io.kvorum.admin.doctor;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.admin.LeaderChange;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.command.Principal;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.feature.TaskScope;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.health.HealthRecorder;
import io.kvorum.server.health.HealthReporter;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the Doctor call on the call's event loop. The call never waits for the log, the disk, or
/// a read pool, so it works when the rest of the member does not.
///
/// Whatever a response needs beyond the members' current health reports is therefore collected in
/// the background: the [LoadHistory], the prefix that causes most of the history
/// ([HistorySourceMonitor]), and the permits that a restore has brought back ([PermitMonitor]).
public final class Doctor {
  private static final Logger log = LoggerFactory.getLogger(Doctor.class);

  private final MemberContext member;
  private final ServiceContext context;
  private final HealthReporter reporter;
  private final InstantSource clock;
  private volatile Optional<HistorySourceMonitor> history = Optional.empty();
  private volatile Optional<PermitMonitor> permits = Optional.empty();
  private volatile LoadHistory load = new LoadHistory();
  private volatile boolean hasClockDrift;

  /// Starts observing `member`.
  public Doctor(MemberContext member, InstantSource clock) {
    this.member = member;
    this.context = member.pipeline();
    this.reporter = member.health().reporter();
    this.clock = clock;
    member.supervisor().start(this::observe);
  }

  /// Starts the background work with fresh state. The supervisor calls this again after a failure.
  private void observe(TaskScope scope) {
    var monitor =
        new HistorySourceMonitor(context.store(), context.quota().quotaBytes(), scope.executor());
    history = Optional.of(monitor);
    var permitMonitor =
        new PermitMonitor(context.store(), context.clusterState(), scope.executor());
    permits = Optional.of(permitMonitor);
    load = new LoadHistory();
    scope.onTick(permitMonitor::tick);
    scope.onTick(now -> monitor.tick());
    scope.onHealthPoll(this::onPoll);
  }

  private void onPoll(ClusterReport cluster, long nowNanos) {
    load.record(cluster.reports(), nowNanos, clock.millis());
    hasClockDrift = ClockCheck.hasDrift(cluster, member.storage().self().value());
  }

  /// Returns whether this member's clock disagreed with those of its peers at the latest poll.
  public boolean hasClockDrift() {
    return hasClockDrift;
  }

  /// Authenticates the caller against this member's own auth state, and then examines the cluster.
  /// The request can carry a password instead of a token, because no token can be issued without a
  /// quorum.
  public void examine(DoctorRequest request, StreamObserver<DoctorResponse> observer) {
    Reply<DoctorResponse> reply = Reply.to(observer);
    AuthState state = context.access().state();
    if (state.isEnabled() && !request.getName().isEmpty()) {
      Principal user = new Principal.User(request.getName(), state.revision());
      boolean isRoot =
          state.authorize(user, RequiredAccess.ROOT, (lease, condition) -> false).isEmpty();
      member
          .clients()
          .auth()
          .verifyPassword(
              request.getName(),
              request.getPassword(),
              reply,
              () -> respond(request, reply, isRoot));
    } else {
      boolean isRoot = context.access().authorize(state, RequiredAccess.ROOT).isEmpty();
      context
          .access()
          .authorize(state, RequiredAccess.ANY_USER)
          .ifPresentOrElse(
              error -> reply.fail(GrpcErrors.toStatus(error)),
              () -> respond(request, reply, isRoot));
    }
  }

  private void respond(DoctorRequest request, Reply<DoctorResponse> reply, boolean isRoot) {
    Executor loop = Context.current().fixedContextExecutor(context.loops().current());
    var unused =
        reporter
            .collect()
            .thenApplyAsync(cluster -> buildResponse(request, cluster, isRoot), loop)
            .whenCompleteAsync(
                (response, failure) -> {
                  if (failure == null) {
                    reply.send(response);
                  } else {
                    log.atError().setCause(failure).log("failed to diagnose the cluster");
                    reply.fail(Status.INTERNAL.withDescription("kvorum: the diagnosis failed"));
                  }
                },
                loop);
  }

  private DoctorResponse buildResponse(
      DoctorRequest request, ClusterReport cluster, boolean isRoot) {
    long nowMillis = clock.millis();
    List<Findings> findings = new ArrayList<>(member.diagnose(cluster));
    permits.ifPresent(monitor -> findings.add(PermitCheck.permits(monitor.permits(), isRoot)));
    return Diagnosis.of(
            cluster,
            history.flatMap(HistorySourceMonitor::source).filter(source -> isRoot),
            isRoot,
            findings)
        .toBuilder()
        .setHeader(context.headers().at(context.store().currentRevision()))
        .addAllLeaderChanges(leaderChanges(cluster, nowMillis))
        .addAllSamples(
            request.hasSamplesAfterMillis()
                ? load.after(request.getSamplesAfterMillis())
                : List.of())
        .setTimeMillis(nowMillis)
        .setIncarnation(context.clusterState().get().incarnation().toString())
        .build();
  }

  /// Returns the latest changes of leadership that this member has seen, newest first.
  private List<LeaderChange> leaderChanges(ClusterReport cluster, long nowMillis) {
    HealthRecorder recorder = reporter.recorder();
    List<LeaderChange> changes = new ArrayList<>();
    for (HealthRecorder.Leadership leadership : recorder.leaderships()) {
      LeaderChange.Builder change =
          LeaderChange.newBuilder()
              .setTimeMillis(nowMillis - recorder.millisSince(leadership.startNanos()))
              .setTerm(leadership.term());
      leadership.leader().ifPresent(leader -> change.setLeader(cluster.ref(leader.value())));
      changes.add(change.build());
    }
    return changes;
  }
}
