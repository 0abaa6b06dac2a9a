package io.kvorum.standby;

import io.grpc.Status;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.WatchResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// One watch of all keys on the source, with a bounded buffer. It is never resumed, because the
/// source may have been restored in the meantime.
final class SourceWatch implements AutoCloseable {
  private static final int BUFFER_BYTES = 4 << 20;

  /// What a decoded response or event takes even if it is empty.
  private static final int MESSAGE_OVERHEAD_BYTES = 64;

  private final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
  private final Semaphore capacity = new Semaphore(BUFFER_BYTES);
  private final CompletableFuture<Boolean> created = new CompletableFuture<>();
  private final CompletableFuture<WatchResponse> stream;
  private final SourceCluster source;
  private final WatchPolicy policy;

  /// Returns once the source has created the watch, or throws.
  SourceWatch(SourceCluster source, long fromRevision, WatchPolicy policy) {
    this.source = source;
    this.policy = policy;
    var request = WatchSpec.of(RequestRange.all()).from(fromRevision).request().toBuilder();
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

  /// Runs on a thread of the client.
  private void add(WatchResponse response) {
    created.complete(true);
    capacity.acquireUninterruptibly(cost(response));
    responses.add(response);
  }

  private static int cost(WatchResponse response) {
    long overhead = (1L + response.getEventsCount()) * MESSAGE_OVERHEAD_BYTES;
    return (int) Math.min(BUFFER_BYTES, response.getSerializedSize() + overhead);
  }

  /// Returns the responses that have arrived, after waiting briefly for the first if `mayWait`.
  List<WatchResponse> poll(boolean mayWait) {
    List<WatchResponse> taken = new ArrayList<>();
    try {
      long waitNanos = mayWait ? StepProposer.POLL_INTERVAL.toNanos() : 0;
      Optional.ofNullable(responses.poll(waitNanos, TimeUnit.NANOSECONDS)).ifPresent(taken::add);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CancellationException();
    }
    responses.drainTo(taken);
    taken.forEach(response -> capacity.release(cost(response)));
    if (taken.isEmpty()) {
      checkOpen();
    }
    return taken;
  }

  /// Throws if the stream has ended.
  void checkOpen() {
    if (!stream.isDone()) {
      return;
    }
    try {
      var unused = source.call(stream);
    } catch (RpcException e) {
      if (String.valueOf(e.getMessage()).endsWith("context canceled")) {
        // The proxy ends a half-closed stream. It would otherwise resume the watch across a
        // restore.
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
    capacity.release(BUFFER_BYTES); // for a response that is being added
  }
}
