package io.kvorum.server.service.maintenance;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.mvcc.HashResult;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.rocks.InsufficientSpaceException;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.DefragmentResponse;
import io.kvorum.proto.etcd.DowngradeRequest;
import io.kvorum.proto.etcd.DowngradeResponse;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.HashRequest;
import io.kvorum.proto.etcd.HashResponse;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.MoveLeaderResponse;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.WriteExecutor;
import io.kvorum.server.transport.net.EventLoops;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// Serves etcd's Maintenance API (spec/api.md §3.6).
public final class MaintenanceService implements MaintenanceGrpc.AsyncService, BindableService {
  /// A version in a request; the patch number is optional.
  private static final Pattern VERSION_PATTERN = Pattern.compile("\\d+\\.\\d+(\\.\\d+([-+].*)?)?");

  private final WriteExecutor writeExecutor;
  private final StatusReporter status;
  private final SnapshotDownloadQueue downloads = new SnapshotDownloadQueue();
  private final OnlineBackupSource backups;
  private final Executor backupPool;
  private final ScheduledExecutorService timer;
  private final LongConsumer downloadRecorder;
  private final LongSupplier nanoClock;
  private final StoreMaintenance maintenance;
  private final LeadershipTransferManager transfers;
  private final ResponseHeaders headers;
  private final EventLoops loops;

  /// @param version the etcd version that this member reports, as `major.minor.patch`
  /// @param scanExecutor runs full-store scans serially
  /// @param timer only dispatches tasks to event loops
  /// @param downloadRecorder receives the duration of each snapshot download in nanoseconds
  /// @param defragmentTask rewrites the store's files
  public MaintenanceService(
      ServiceContext context,
      String version,
      LeadershipTransferManager transfers,
      Executor scanExecutor,
      OnlineBackupSource backups,
      ScheduledExecutorService timer,
      LongConsumer downloadRecorder,
      Runnable defragmentTask) {
    this.writeExecutor = context.writes();
    this.headers = context.headers();
    this.loops = context.loops();
    this.transfers = transfers;
    this.status = new StatusReporter(context, version);
    this.backups = backups;
    this.timer = timer;
    this.backupPool = context.pools().backups();
    this.downloadRecorder = downloadRecorder;
    this.nanoClock = context.nanoClock();
    this.maintenance =
        new StoreMaintenance(
            context.store(), scanExecutor, context.pools().background(), defragmentTask);
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    Reply.to(observer).send(status.currentStatus(headers));
  }

  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> observer) {
    Reply<AlarmResponse> reply = Reply.to(observer);
    if (request.getAction() == AlarmRequest.AlarmAction.UNRECOGNIZED
        || request.getAlarm() == AlarmType.UNRECOGNIZED) {
      reply.fail(Status.INVALID_ARGUMENT.withDescription("kvorum: unknown alarm or action"));
      return;
    }
    writeExecutor.propose(
        LogCommand.newBuilder().setAlarm(request),
        reply,
        (response, header) -> ((AlarmResponse) response).toBuilder().setHeader(header).build());
  }

  /// Responds as soon as defragmentation has started. It continues in the background while the
  /// member serves other requests. As in etcd, the response has no header.
  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> observer) {
    Reply<DefragmentResponse> reply = Reply.to(observer);
    maintenance.backgroundExecutor().execute(() -> startDefragmentation(reply));
  }

  private void startDefragmentation(Reply<DefragmentResponse> reply) {
    try {
      maintenance.startDefragmentation();
      reply.send(DefragmentResponse.getDefaultInstance());
    } catch (InsufficientSpaceException e) {
      reply.fail(Status.RESOURCE_EXHAUSTED.withDescription("kvorum: " + e.getMessage()));
    } catch (CancellationException | RejectedExecutionException e) {
      reply.fail(GrpcErrors.STOPPED);
    }
  }

  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> observer) {
    Reply<HashResponse> reply = Reply.to(observer);
    scan(
        reply,
        () -> {
          try (var txn = maintenance.store().read()) {
            return HashResponse.newBuilder()
                .setHeader(headers.at(txn.currentRevision()))
                .setHash(txn.hash())
                .build();
          }
        });
  }

  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> observer) {
    Reply<HashKVResponse> reply = Reply.to(observer);
    scan(
        reply,
        () -> {
          try (var txn = maintenance.store().read()) {
            HashResult result = txn.hashKv(request.getRevision());
            return HashKVResponse.newBuilder()
                .setHeader(headers.at(txn.currentRevision()))
                .setHash(result.hash())
                .setCompactRevision(result.compactRevision())
                .setHashRevision(result.revision())
                .build();
          }
        });
  }

  @Override
  public ServerServiceDefinition bindService() {
    return ServerInterceptors.intercept(MaintenanceGrpc.bindService(this), new HeartbeatSupport());
  }

  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
    long startNanos = nanoClock.getAsLong();
    var download =
        new SnapshotDownload(
            Context.currentContextExecutor(loops.current()),
            backups,
            backupPool,
            timer,
            HeartbeatSupport.isPresent() ? Optional.of(this::snapshotHeartbeat) : Optional.empty(),
            closed -> {
              downloads.remove(closed);
              downloadRecorder.accept(nanoClock.getAsLong() - startNanos);
            });
    if (!downloads.add(download)) {
      CallAccount.current().connection().recordRefusal(Refusals.Reason.STARVED);
    }
    Reply.to(observer).send(download, SnapshotResponse.getDefaultInstance());
  }

  /// etcd's client takes the version from the first message, and some others stop reading once no
  /// bytes remain. The store's size approximates that of the file.
  private SnapshotResponse snapshotHeartbeat() {
    return SnapshotResponse.newBuilder()
        .setVersion(status.clusterVersion().map(ApiVersion::toString).orElse(""))
        .setRemainingBytes(maintenance.store().sizeBytes())
        .build();
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> observer) {
    Reply<MoveLeaderResponse> reply = Reply.to(observer);
    var unused =
        transfers
            .moveLeader(new MemberId(request.getTargetID()))
            .whenCompleteAsync(
                (outcome, failure) -> {
                  switch (outcome) {
                    case SUCCEEDED -> reply.send(MoveLeaderResponse.getDefaultInstance());
                    case NOT_LEADER -> reply.fail(GrpcErrors.NOT_LEADER);
                    case INVALID_TRANSFEREE -> reply.fail(GrpcErrors.BAD_LEADER_TRANSFEREE);
                    case TIMED_OUT -> reply.fail(GrpcErrors.TRANSFER_TIMED_OUT);
                  }
                },
                loops.current());
  }

  /// Validates a downgrade request as etcd would. Kvorum never downgrades, so there is never
  /// anything to cancel.
  @Override
  public void downgrade(DowngradeRequest request, StreamObserver<DowngradeResponse> observer) {
    Reply<DowngradeResponse> reply = Reply.to(observer);
    Optional<ApiVersion> clusterVersion = status.clusterVersion();
    Optional<Status> rejection =
        switch (request.getAction()) {
          case VALIDATE -> validateDowngrade(clusterVersion, request.getVersion());
          case ENABLE ->
              validateDowngrade(clusterVersion, request.getVersion())
                  .or(() -> Optional.of(GrpcErrors.DOWNGRADE_UNSUPPORTED));
          case CANCEL -> Optional.empty();
          case UNRECOGNIZED -> Optional.of(GrpcErrors.UNKNOWN_METHOD);
        };
    rejection.ifPresentOrElse(
        reply::fail,
        () ->
            reply.send(
                DowngradeResponse.newBuilder()
                    .setHeader(headers.at(maintenance.store().currentRevision()))
                    .setVersion(clusterVersion.map(MaintenanceService::minorVersion).orElse(""))
                    .build()));
  }

  private static String minorVersion(ApiVersion version) {
    return version.major() + "." + version.minor();
  }

  /// Returns the error that etcd would give for a downgrade to `target`, if any. The only valid
  /// target is one minor version below the cluster version.
  private static Optional<Status> validateDowngrade(
      Optional<ApiVersion> clusterVersion, String target) {
    Optional<ApiVersion> targetVersion =
        VERSION_PATTERN.matcher(target).matches()
            ? ApiVersion.parse(target + ".0")
            : Optional.empty();
    if (targetVersion.isEmpty()) {
      return Optional.of(GrpcErrors.WRONG_DOWNGRADE_FORMAT);
    }
    if (clusterVersion.isEmpty()) {
      return Optional.of(GrpcErrors.NO_CLUSTER_VERSION);
    }
    ApiVersion allowedVersion =
        new ApiVersion(clusterVersion.get().major(), clusterVersion.get().minor() - 1);
    return targetVersion.get().equals(allowedVersion)
        ? Optional.empty()
        : Optional.of(GrpcErrors.INVALID_DOWNGRADE_TARGET);
  }

  /// Schedules a full-store hash. Hashes run serially and do not block other requests.
  private <RespT> void scan(Reply<RespT> reply, Supplier<RespT> scan) {
    try {
      maintenance.scanExecutor().execute(() -> runScan(reply, scan));
    } catch (RejectedExecutionException e) {
      reply.fail(GrpcErrors.TOO_MANY_REQUESTS);
    }
  }

  private static <RespT> void runScan(Reply<RespT> reply, Supplier<RespT> scan) {
    if (reply.isCancelled()) {
      return; // the caller gave up while the scan was queued
    }
    try {
      reply.send(scan.get());
    } catch (RevisionOutOfRangeException refused) {
      reply.fail(GrpcErrors.toStatus(refused));
    } catch (CancellationException e) {
      reply.fail(GrpcErrors.STOPPED);
    }
  }
}
