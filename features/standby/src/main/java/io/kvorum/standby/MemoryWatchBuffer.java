package io.kvorum.standby;

import io.kvorum.proto.etcd.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// A bounded buffer on the heap. If it is full, the client's thread blocks, which applies
/// backpressure to the source.
final class MemoryWatchBuffer implements WatchBuffer {
  /// The size of the buffer. It lets events keep arriving while a step is being committed, so that
  /// the next step can batch them. A larger response is admitted once the buffer is empty.
  static final int BUFFER_BYTES = 4 << 20;

  /// The memory that is charged for each response and each event, besides its encoded size. Without
  /// it, any number of empty responses would fit in the buffer.
  private static final int MESSAGE_OVERHEAD_BYTES = 64;

  private final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
  private final Semaphore capacity = new Semaphore(BUFFER_BYTES);

  @Override
  public void add(WatchResponse response) {
    capacity.acquireUninterruptibly(cost(response));
    responses.add(response);
  }

  /// Returns how much of [#BUFFER_BYTES] a response occupies.
  static int cost(WatchResponse response) {
    long overhead = (1L + response.getEventsCount()) * MESSAGE_OVERHEAD_BYTES;
    return (int) Math.min(BUFFER_BYTES, response.getSerializedSize() + overhead);
  }

  @Override
  public List<WatchResponse> take(boolean mayWait) {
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
    return taken;
  }

  @Override
  public void close() {
    capacity.release(BUFFER_BYTES); // unblocks a thread that is waiting in add()
  }
}
