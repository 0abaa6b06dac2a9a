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

/// One watch of all keys on the source. It is never resumed, because the source may have been
/// restored while the stream was down.
///
/// A thread of the client puts the responses in a bounded buffer, from which the `standby` thread
/// takes them. If the buffer is full, the client's thread blocks, which applies backpressure to the
/// source.
final class SourceWatch implements AutoCloseable {
  /// The size of the buffer. It lets events keep arriving while a step is being committed, so that
  /// the next step can batch them. A larger response is admitted once the buffer is empty.
  private static final int BUFFER_BYTES = 4 << 20;

  /// The memory that is charged for each response and each event, besides its encoded size. Without
  /// it, any number of empty responses would fit in the buffer.
  private static final int MESSAGE_OVERHEAD_BYTES = 64;

  private final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
  private final Semaphore capacity = new Semaphore(BUFFER_BYTES);

  /// Completes when the first response arrives, or when the stream ends without one.
  private final CompletableFuture<Boolean> created = new CompletableFuture<>();

  private final CompletableFuture<WatchResponse> stream;
  private final SourceCluster source;
  private final WatchPolicy policy;

  /// Opens the watch, and waits until the source has created it.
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

  /// Buffers a response, and blocks while the buffer is full. Runs on a thread of the client.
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

  /// Throws if the stream has ended. If the cause was a response that was too large, this throws
  /// [CancellationException], so that a new session starts without reporting a problem, and asks
  /// for fragments.
  void checkOpen() {
    if (!stream.isDone()) {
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
    capacity.release(BUFFER_BYTES); // unblocks a thread that is waiting in add()
  }
}
