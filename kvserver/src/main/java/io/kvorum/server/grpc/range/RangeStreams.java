package io.kvorum.server.grpc.range;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.server.grpc.call.AccessControl;
import io.kvorum.server.grpc.call.ReadBudget;
import io.kvorum.server.grpc.call.ResponseHeaders;
import io.kvorum.server.transport.EventLoops;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/// Limits the number of open range streams. Even if its client never reads, a stream can hold
/// [RangeStream.ChunkSizes#maxChunkBytes] and one more value in memory.
public final class RangeStreams {
  private final AccessControl access;
  private final Executor threads;
  private final ResponseHeaders headers;
  private final EventLoops loops;
  private final Limits limits;
  private final ReadBudget budget;
  private final AtomicInteger open = new AtomicInteger();

  /// The limits of range streams.
  ///
  /// @param maxOpen how many streams may be open at the same time; further ones are refused
  /// @param targetChunkBytes the size that chunks approach
  public record Limits(int maxOpen, int targetChunkBytes) {
    private static final int MIN_OPEN = 16;

    /// Allows as many streams as fit into `budgetBytes`. The target size of a chunk is half of the
    /// largest request, as in etcd.
    public static Limits of(long budgetBytes, int maxRequestBytes) {
      long fitting = budgetBytes / (2L * maxRequestBytes);
      return new Limits(Math.clamp(fitting, MIN_OPEN, Integer.MAX_VALUE), maxRequestBytes / 2);
    }
  }

  /// @param threads the threads `range-n`
  public RangeStreams(
      AccessControl access,
      Executor threads,
      ResponseHeaders headers,
      EventLoops loops,
      Limits limits,
      ReadBudget budget) {
    this.access = access;
    this.threads = threads;
    this.headers = headers;
    this.loops = loops;
    this.limits = limits;
    this.budget = budget;
  }

  /// Creates the stream of a new call. The caller must start the stream when the read may run.
  RangeStream open(RangeRequest request, ServerCallStreamObserver<RangeStreamResponse> call) {
    Executor loop = Context.currentContextExecutor(loops.current());
    return new RangeStream(request, call, loop, this);
  }

  ReadBudget budget() {
    return budget;
  }

  AccessControl access() {
    return access;
  }

  ResponseHeaders headers() {
    return headers;
  }

  RangeStream.ChunkSizes newChunkSizes() {
    return new RangeStream.ChunkSizes(limits.targetChunkBytes());
  }

  /// Counts one more open stream. Returns false if too many are open.
  boolean enter() {
    if (open.incrementAndGet() <= limits.maxOpen()) {
      return true;
    }
    open.decrementAndGet();
    return false;
  }

  void leave() {
    open.decrementAndGet();
  }

  int openCount() {
    return open.get();
  }

  /// Runs a read on the threads `range-n`. Returns false if their queue is full.
  boolean execute(Runnable read) {
    try {
      threads.execute(read);
      return true;
    } catch (RejectedExecutionException _) {
      return false;
    }
  }
}
