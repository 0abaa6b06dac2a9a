package io.kvorum.server.pipeline;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.grpc.RawMetadata;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.Optional;

/// Rejects calls before they reach their handler if they have invalid metadata, require a leader
/// when none is known (spec/api.md §4.1 steps 4 and 5, spec/api.md §5.1), or are not supported on a
/// learner (spec/api.md §3.5). On a learner, [ReadIndexBarrier] also rejects linearizable reads.
///
/// Header values are read as raw bytes through an internal grpc-java marshaller, because the public
/// ones replace non-ASCII bytes.
final class CallValidationInterceptor implements ServerInterceptor {
  /// The client's API version. The only check is that it is valid UTF-8.
  private static final Metadata.Key<byte[]> CLIENT_API_VERSION =
      RawMetadata.key("client-api-version");

  /// `true` if the client requires this member to have a leader.
  private static final Metadata.Key<byte[]> HAS_LEADER = RawMetadata.key("hasleader");

  private static final ByteBuffer TRUE =
      ByteBuffer.wrap("true".getBytes(StandardCharsets.US_ASCII));

  private final RpcTable rpcs;
  private final ServingState servingState;
  private final LeaderRequiredStreams streams;
  private final HandlerStarter handlerStarter;

  CallValidationInterceptor(
      RpcTable rpcs,
      ServingState servingState,
      LeaderRequiredStreams streams,
      HandlerStarter handlerStarter) {
    this.rpcs = rpcs;
    this.servingState = servingState;
    this.streams = streams;
    this.handlerStarter = handlerStarter;
  }

  /// Starts the handler of a call that has passed validation.
  interface HandlerStarter {
    <ReqT, RespT> ServerCall.Listener<ReqT> start(
        ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> handler);
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    if (isRejectedByLearner(call)) {
      return reject(call, GrpcErrors.NOT_SUPPORTED_FOR_LEARNER);
    }
    if (!isUtf8(firstValue(headers, CLIENT_API_VERSION))) {
      return reject(call, GrpcErrors.INVALID_CLIENT_API_VERSION);
    }
    boolean leaderRequired = requiresLeader(headers);
    if (leaderRequired && !servingState.hasLeader()) {
      return reject(call, GrpcErrors.NO_LEADER);
    }
    return leaderRequired && isLongLived(call.getMethodDescriptor())
        ? streams.start(
            call, headers, (stream, ignored) -> handlerStarter.start(stream, headers, next))
        : handlerStarter.start(call, headers, next);
  }

  private static boolean requiresLeader(Metadata headers) {
    return firstValue(headers, HAS_LEADER).map(ByteBuffer::wrap).filter(TRUE::equals).isPresent();
  }

  /// Returns whether the method is a stream that stays open until the client closes it.
  private boolean isLongLived(MethodDescriptor<?, ?> method) {
    return !method.getType().clientSendsOneMessage()
        || (!method.getType().serverSendsOneMessage()
            && rpcs.row(method).is(RpcTable.Trait.LONG_LIVED));
  }

  /// Returns whether this member is a learner and the method is not supported on learners.
  boolean isRejectedByLearner(ServerCall<?, ?> call) {
    return servingState.isLearner()
        && !rpcs.row(call.getMethodDescriptor()).is(RpcTable.Trait.ON_LEARNER);
  }

  static <ReqT, RespT> ServerCall.Listener<ReqT> reject(
      ServerCall<ReqT, RespT> call, Status status) {
    call.close(status, new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private static boolean isUtf8(Optional<byte[]> value) {
    if (value.isEmpty()) {
      return true;
    }
    try {
      StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(value.get()));
      return true;
    } catch (CharacterCodingException e) {
      return false;
    }
  }

  private static Optional<byte[]> firstValue(Metadata headers, Metadata.Key<byte[]> key) {
    Iterable<byte[]> values = headers.getAll(key);
    if (values == null) {
      return Optional.empty();
    }
    Iterator<byte[]> iterator = values.iterator();
    return iterator.hasNext() ? Optional.of(iterator.next()) : Optional.empty();
  }
}
