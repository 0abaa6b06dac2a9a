package io.kvorum.server.pipeline;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.transport.net.EventLoops;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/// Tracks open streams that require a leader (`hasleader` metadata on watches, keep-alives and
/// election observers). After three consecutive election timeouts without a leader, it closes them
/// with `no leader` so that clients fail over to another member (spec/api.md §8 case 68).
///
/// A member whose disk hangs still hears from the leader, but applies nothing. It closes the
/// streams that would otherwise fall silent, which are all but the keep-alives.
///
/// Each stream is confined to its event loop. A single timer calls [#onElectionTimeout].
final class LeaderRequiredStreams {
  /// Same as etcd.
  private static final int MAX_TIMEOUTS_WITHOUT_LEADER = 3;

  private final ServingState state;
  private final EventLoops loops;
  private final Set<OpenStream<?, ?>> openStreams = ConcurrentHashMap.newKeySet();
  private int timeoutsWithoutLeader;

  LeaderRequiredStreams(ServingState state, EventLoops loops) {
    this.state = state;
    this.loops = loops;
  }

  <ReqT, RespT> ServerCall.Listener<ReqT> start(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> handler) {
    AbortableCall<ReqT, RespT> abortable =
        new AbortableCall<>(call, call.getMethodDescriptor(), Optional::empty);
    OpenStream<ReqT, RespT> stream =
        new OpenStream<>(abortable, handler.startCall(abortable, headers), loops.current());
    openStreams.add(stream);
    return stream;
  }

  /// Must be called once per election timeout, from a single thread.
  void onElectionTimeout() {
    timeoutsWithoutLeader = state.hasLeader() ? 0 : timeoutsWithoutLeader + 1;
    if (timeoutsWithoutLeader >= MAX_TIMEOUTS_WITHOUT_LEADER) {
      openStreams.forEach(OpenStream::closeOnLoop);
    } else if (state.isDiskHung()) {
      openStreams.stream().filter(OpenStream::deliversEvents).forEach(OpenStream::closeOnLoop);
    }
  }

  int openCount() {
    return openStreams.size();
  }

  private final class OpenStream<ReqT, RespT> extends SimpleForwardingServerCallListener<ReqT> {
    private final AbortableCall<ReqT, RespT> call;
    private final Executor loop;

    OpenStream(AbortableCall<ReqT, RespT> call, ServerCall.Listener<ReqT> handler, Executor loop) {
      super(handler);
      this.call = call;
      this.loop = loop;
    }

    boolean deliversEvents() {
      return !LeaseGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName());
    }

    void closeOnLoop() {
      loop.execute(this::close);
    }

    private void close() {
      if (openStreams.remove(this)) {
        call.abort(GrpcErrors.NO_LEADER);
        super.onCancel();
      }
    }

    @Override
    public void onMessage(ReqT message) {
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
      if (openStreams.remove(this)) {
        super.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (openStreams.remove(this)) {
        super.onComplete();
      }
    }
  }
}
