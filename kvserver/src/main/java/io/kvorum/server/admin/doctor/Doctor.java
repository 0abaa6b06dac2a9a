package io.kvorum.server.admin.doctor;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.command.Principal;
import io.kvorum.server.auth.AuthService;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import io.kvorum.server.rpc.ServiceContext;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the Doctor call on the call's event loop. It never waits for the log, the disk or a read
/// pool, so it works when the rest of the member does not.
public final class Doctor {
  private static final Logger log = LoggerFactory.getLogger(Doctor.class);

  private final ServiceContext context;
  private final AuthService auth;
  private final HealthReporter reporter;
  private final HistorySourceMonitor history;
  private final InstantSource clock;

  public Doctor(
      ServiceContext context,
      AuthService auth,
      HealthReporter reporter,
      HistorySourceMonitor history,
      InstantSource clock) {
    this.context = context;
    this.auth = auth;
    this.reporter = reporter;
    this.history = history;
    this.clock = clock;
  }

  /// Checks the caller's credentials against the local auth state, then examines the cluster.
  public void examine(DoctorRequest request, StreamObserver<DoctorResponse> observer) {
    Reply<DoctorResponse> reply = Reply.to(observer);
    AuthState state = context.access().state();
    if (state.isEnabled() && !request.getName().isEmpty()) {
      Principal user = new Principal.User(request.getName(), state.revision());
      boolean isRoot =
          state.authorize(user, RequiredAccess.ROOT, (lease, condition) -> false).isEmpty();
      auth.verifyPassword(
          request.getName(), request.getPassword(), reply, () -> respond(request, reply, isRoot));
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
    return Diagnosis.of(cluster, history.source().filter(source -> isRoot)).toBuilder()
        .setHeader(context.headers().at(context.store().currentRevision()))
        .addAllLeaderChanges(reporter.leaderChanges(cluster, nowMillis))
        .addAllSamples(
            request.hasSamplesAfterMillis()
                ? reporter.loadAfter(request.getSamplesAfterMillis())
                : List.of())
        .setTimeMillis(nowMillis)
        .setIncarnation(context.clusterState().get().incarnation().toString())
        .build();
  }
}
