package io.kvorum.standby;

import io.grpc.Status;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.WatchResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// One watch of all keys on the source. It is never resumed, because the source may have been
/// restored while the stream was down.
///
/// A thread of the client puts the responses in a [WatchBuffer], from which the `standby` thread
/// takes them.
final class SourceWatch implements AutoCloseable {
  /// Completes when the first response arrives, or when the stream ends without one.
  private final CompletableFuture<Boolean> created = new CompletableFuture<>();

  private final CompletableFuture<WatchResponse> stream;
  private final SourceCluster source;
  private final WatchPolicy policy;
  private final WatchBuffer buffer;

  /// Opens the watch, and waits until the source has created it.
  ///
  /// @param fromRevision the first revision, or 0 for the source's next one
  /// @param buffer must stay open until the watch has been closed
  SourceWatch(SourceCluster source, long fromRevision, WatchPolicy policy, WatchBuffer buffer) {
    this.buffer = buffer;
    this.source = source;
    this.policy = policy;
    var request =
        WatchSpec.of(RequestRange.all()).request().toBuilder().setStartRevision(fromRevision);
    this.stream =
        source
            .client()
            .watchOnce(
                new WatchSpec(request.setFragment(policy.isFragmented()).build()), this::add);
    var unused = stream.whenComplete((last, failure) -> created.complete(false));
    for (Duration waited = Duration.ZERO;
        !isCreated();
        waited = waited.plus(StepProposer.POLL_INTERVAL)) {
      if (waited.compareTo(policy.timeout()) > 0) {
        throw new StallException("the source does not respond to a watch");
      }
    }
    checkOpen();
  }

  private boolean isCreated() {
    try {
      return source.steps().poll(created).isPresent();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Buffers a response. Runs on a thread of the client.
  private void add(WatchResponse response) {
    created.complete(true);
    buffer.add(response);
  }

  /// [Takes][WatchBuffer#take] the next responses, and throws if none is left and none can come.
  List<WatchResponse> poll(boolean mayWait) {
    List<WatchResponse> taken = buffer.take(mayWait);
    if (taken.isEmpty()) {
      checkOpen();
    }
    return taken;
  }

  boolean isOpen() {
    return !stream.isDone();
  }

  /// Throws if the stream has ended. If the cause was a response that was too large, this throws
  /// [CancellationException], so that a new session starts without reporting a problem, and asks
  /// for fragments.
  void checkOpen() {
    if (isOpen()) {
      return;
    }
    try {
      var unused = source.call(stream);
    } catch (RpcException e) {
      if (String.valueOf(e.getMessage()).endsWith("context canceled")) {
        // The client half-closes the stream after its only request. A member keeps serving such a
        // stream, but etcd's gRPC proxy ends it. The proxy is unsafe here anyway, because it would
        // hide a restore of the source by resuming the watch.
        throw new StallException(
            "the source has canceled the watch, as etcd's gRPC proxy does; --standby-of must lead to the members themselves");
      }
      if (e.code() != Status.Code.RESOURCE_EXHAUSTED || policy.isFragmented()) {
        throw e;
      }
      policy.onResponseTooLarge();
      throw new CancellationException();
    }
    throw new StallException("the source has ended the watch");
  }

  @Override
  public void close() {
    stream.cancel(false);
  }
}
