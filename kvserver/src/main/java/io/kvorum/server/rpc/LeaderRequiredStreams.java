package io.kvorum.server.rpc;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.kvorum.server.net.EventLoops;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/// Tracks open streams that require a leader (`hasleader` metadata on watches, keep-alives and
/// election observers). After three consecutive election timeouts without a leader, it closes them
/// with `no leader` so that clients fail over to another member (spec/api.md §8 case 68).
///
/// Each stream is confined to its event loop. A single timer calls [#onElectionTimeout].
final class LeaderRequiredStreams {
  /// Same as etcd.
  private static final int MAX_TIMEOUTS_WITHOUT_LEADER = 3;

  private final BooleanSupplier leaderKnown;
  private final EventLoops loops;
  private final Set<OpenStream<?, ?>> open = ConcurrentHashMap.newKeySet();
  private int timeoutsWithoutLeader;

  LeaderRequiredStreams(BooleanSupplier leaderKnown, EventLoops loops) {
    this.leaderKnown = leaderKnown;
    this.loops = loops;
  }

  <Q, A> ServerCall.Listener<Q> start(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> handler) {
    AbortableCall<Q, A> revocable =
        new AbortableCall<>(call, call.getMethodDescriptor(), Optional::empty);
    OpenStream<Q, A> stream =
        new OpenStream<>(revocable, handler.startCall(revocable, headers), loops.current());
    open.add(stream);
    return stream;
  }

  /// Must be called once per election timeout, from a single thread.
  void onElectionTimeout() {
    timeoutsWithoutLeader = leaderKnown.getAsBoolean() ? 0 : timeoutsWithoutLeader + 1;
    if (timeoutsWithoutLeader >= MAX_TIMEOUTS_WITHOUT_LEADER) {
      open.forEach(stream -> stream.loop.execute(stream::onLeaderLost));
    }
  }

  int openCount() {
    return open.size();
  }

  private final class OpenStream<Q, A> extends SimpleForwardingServerCallListener<Q> {
    private final AbortableCall<Q, A> call;
    private final Executor loop;

    OpenStream(AbortableCall<Q, A> call, ServerCall.Listener<Q> handler, Executor loop) {
      super(handler);
      this.call = call;
      this.loop = loop;
    }

    void onLeaderLost() {
      if (open.remove(this)) {
        call.abort(GrpcErrors.NO_LEADER);
        super.onCancel();
      }
    }

    @Override
    public void onMessage(Q message) {
      if (!call.isAborted()) {
        super.onMessage(message);
      }
    }

    @Override
    public void onHalfClose() {
      if (!call.isAborted()) {
        super.onHalfClose();
      }
    }

    @Override
    public void onReady() {
      if (!call.isAborted()) {
        super.onReady();
      }
    }

    @Override
    public void onCancel() {
      if (open.remove(this)) {
        super.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (open.remove(this)) {
        super.onComplete();
      }
    }
  }
}
