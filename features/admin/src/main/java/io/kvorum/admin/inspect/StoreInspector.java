package io.kvorum.admin.inspect;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.HistoryUsageRequest;
import io.kvorum.proto.admin.HistoryUsageResponse;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.LeasesResponse;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.SearchResponse;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ShowResponse;
import io.kvorum.proto.admin.StoreUsage;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.UnexpectedFailures;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Validates the admin calls that work on keys, and starts a [StoreScan] for each. Its methods must
/// be called from the call's handler.
public final class StoreInspector {
  private static final int MAX_SELECTORS = 256;

  private final ServiceContext context;
  private final InstantSource clock;
  private final BooleanSupplier hasClockDrift;
  private final long startMillis;
  private final RequestSizes sizes;
  private final int maxTxnOperations;

  /// @param sizes limits the transactions of a rollback, as does `maxTxnOperations`
  public StoreInspector(
      ServiceContext context,
      InstantSource clock,
      BooleanSupplier hasClockDrift,
      RequestSizes sizes,
      int maxTxnOperations) {
    this.context = context;
    this.clock = clock;
    this.hasClockDrift = hasClockDrift;
    this.startMillis = clock.millis();
    this.sizes = sizes;
    this.maxTxnOperations = maxTxnOperations;
  }

  /// Resolves revision selectors. It reads no keys, so it runs as a single task instead of a scan.
  public void revisions(RevisionsRequest request, StreamObserver<RevisionsResponse> observer) {
    Reply<RevisionsResponse> reply = Reply.to(observer);
    if (request.getSelectorsCount() > MAX_SELECTORS) {
      reply.fail(
          Status.INVALID_ARGUMENT.withDescription(
              "kvorum: there are more than " + MAX_SELECTORS + " selectors"));
      return;
    }
    context
        .reads()
        .runLinearizable(
            reply,
            () -> {
              try {
                context.pools().bulkReads().execute(() -> resolve(request, reply));
              } catch (RejectedExecutionException e) {
                reply.fail(GrpcErrors.STOPPED);
              }
            });
  }

  private void resolve(RevisionsRequest request, Reply<RevisionsResponse> reply) {
    if (reply.isCancelled()) {
      return;
    }
    RevisionsResponse.Builder response = RevisionsResponse.newBuilder();
    try (ReadTxn txn = context.access().pinHistory()) {
      RevisionResolver resolver = resolver(txn);
      response
          .setHeader(context.headers().at(txn.currentRevision()))
          .setOldest(resolver.time(resolver.oldest()))
          .setCompactRevision(Math.max(0, txn.compactedRevision()))
          .setCurrent(resolver.time(txn.currentRevision()));
      request
          .getSelectorsList()
          .forEach(selector -> response.addRevisions(resolver.time(resolver.resolve(selector))));
    } catch (StatusRuntimeException e) {
      reply.fail(e.getStatus());
      return;
    } catch (RuntimeException e) {
      reply.fail(UnexpectedFailures.toStatus(e));
      return;
    }
    reply.send(response.build());
  }

  public void show(ShowRequest request, StreamObserver<ShowResponse> observer) {
    start(() -> new ShowScan(request), observer, ShowResponse.getDefaultInstance());
  }

  public void list(ListRequest request, StreamObserver<ListResponse> observer) {
    start(
        () -> new ListScan(request, this::storeUsage), observer, ListResponse.getDefaultInstance());
  }

  /// Returns empty unless the caller has the root role, because the sizes cover all keys.
  private Optional<StoreUsage> storeUsage(ReadTxn txn) {
    if (context.access().authorize(txn, RequiredAccess.ROOT).isPresent()) {
      return Optional.empty();
    }
    StoreUsage.Builder usage =
        StoreUsage.newBuilder()
            .setLiveBytes(txn.sizeBytes() - txn.historyBytes())
            .setHistoryBytes(txn.historyBytes())
            .setUndoWindowBytes(context.store().undoWindow().bytes())
            .setQuotaBytes(Math.max(0, context.quota().quotaBytes()));
    context.quota().timeUntilFull().ifPresent(time -> usage.setSecondsUntilQuota(time.toSeconds()));
    return Optional.of(usage.build());
  }

  public void search(SearchRequest request, StreamObserver<SearchResponse> observer) {
    start(
        () -> new SearchScan(request, context.nanoClock()),
        observer,
        SearchResponse.getDefaultInstance());
  }

  public void leases(LeasesRequest request, StreamObserver<LeasesResponse> observer) {
    start(() -> new LeaseScan(request), observer, LeasesResponse.getDefaultInstance());
  }

  public void locks(LocksRequest request, StreamObserver<LocksResponse> observer) {
    start(
        () -> request.getQueue().isEmpty() ? new LockScan(request) : new QueueScan(request),
        observer,
        LocksResponse.getDefaultInstance());
  }

  public void history(HistoryRequest request, StreamObserver<HistoryResponse> observer) {
    start(() -> new HistoryScan(request), observer, HistoryResponse.getDefaultInstance());
  }

  public void diff(DiffRequest request, StreamObserver<DiffResponse> observer) {
    start(() -> new DiffScan(request), observer, DiffResponse.getDefaultInstance());
  }

  public void rollback(RollbackRequest request, StreamObserver<RollbackResponse> observer) {
    RollbackQueue queue = new RollbackQueue(maxTxnOperations, sizes.requestBytes());
    start(
        () -> new RollbackScan(request, context, queue),
        observer,
        RollbackResponse.getDefaultInstance());
  }

  public void historyUsage(
      HistoryUsageRequest request, StreamObserver<HistoryUsageResponse> observer) {
    start(() -> new HistoryUsageScan(request), observer, HistoryUsageResponse.getDefaultInstance());
  }

  private <T extends MessageLite> void start(
      Supplier<StoreScan<T>> factory, StreamObserver<T> observer, T placeholder) {
    try {
      start(factory.get(), observer, placeholder);
    } catch (StatusRuntimeException e) {
      observer.onError(e);
    }
  }

  <T extends MessageLite> void start(StoreScan<T> scan, StreamObserver<T> observer, T placeholder) {
    Reply<T> reply = Reply.to(observer);
    ScanStream<T> stream = new ScanStream<>(context, this::resolver, scan);
    if (stream.tryChargeState()) {
      context.reads().runLinearizable(reply, () -> reply.send(stream, placeholder));
    } else {
      reply.fail(GrpcErrors.TOO_MANY_REQUESTS);
    }
  }

  private RevisionResolver resolver(ReadTxn txn) {
    return new RevisionResolver(txn, startMillis, clock.millis(), hasClockDrift.getAsBoolean());
  }
}
