package io.kvorum.server.rpc;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.replica.state.ServingState;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;

/// Rejects calls before they reach their handler if they have invalid metadata, require a leader
/// when none is known (spec/api.md §4.1 steps 4 and 5, spec/api.md §5.1), or are not supported on a
/// learner (spec/api.md §3.5). On a learner, [ReadIndexBarrier] also rejects linearizable reads.
///
/// Header values are read as raw bytes through an internal grpc-java marshaller, because the public
/// ones replace non-ASCII bytes.
final class CallValidationInterceptor implements ServerInterceptor {
  /// The client's API version. Only validated as UTF-8.
  private static final Metadata.Key<byte[]> CLIENT_API_VERSION = rawKey("client-api-version");

  /// `true` if the client requires this member to have a leader.
  private static final Metadata.Key<byte[]> HAS_LEADER = rawKey("hasleader");

  private static final Set<String> SERVED_BY_LEARNERS =
      Set.of(
          KVGrpc.getRangeMethod().getFullMethodName(),
          KVGrpc.getRangeStreamMethod().getFullMethodName(),
          MaintenanceGrpc.getStatusMethod().getFullMethodName(),
          MaintenanceGrpc.getSnapshotMethod().getFullMethodName());

  private static final ByteBuffer TRUE =
      ByteBuffer.wrap("true".getBytes(StandardCharsets.US_ASCII));

  private final ServingState memberStatus;
  private final LeaderRequiredStreams streams;
  private final HandlerStarter handlerStarter;

  CallValidationInterceptor(
      ServingState memberStatus, LeaderRequiredStreams streams, HandlerStarter handlerStarter) {
    this.memberStatus = memberStatus;
    this.streams = streams;
    this.handlerStarter = handlerStarter;
  }

  /// Starts the handler of a call that has passed validation.
  interface HandlerStarter {
    <Q, A> ServerCall.Listener<Q> start(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> handler);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (isRejectedByLearner(call)) {
      return reject(call, GrpcErrors.NOT_SUPPORTED_FOR_LEARNER);
    }
    if (!isUtf8(first(headers, CLIENT_API_VERSION))) {
      return reject(call, GrpcErrors.INVALID_CLIENT_API_VERSION);
    }
    boolean leaderRequired =
        first(headers, HAS_LEADER).map(ByteBuffer::wrap).filter(TRUE::equals).isPresent();
    if (leaderRequired && !memberStatus.hasLeader()) {
      return reject(call, GrpcErrors.NO_LEADER);
    }
    return leaderRequired && isLongLived(call.getMethodDescriptor())
        ? streams.start(
            call, headers, (stream, ignored) -> handlerStarter.start(stream, headers, next))
        : handlerStarter.start(call, headers, next);
  }

  /// Returns whether calls to this method stay open until the client closes them.
  private static boolean isLongLived(MethodDescriptor<?, ?> method) {
    return !method.getType().clientSendsOneMessage()
        || method.getFullMethodName().equals(ElectionGrpc.getObserveMethod().getFullMethodName());
  }

  /// Returns whether this member is a learner and the method is not supported on learners.
  boolean isRejectedByLearner(ServerCall<?, ?> call) {
    return memberStatus.isLearner()
        && !SERVED_BY_LEARNERS.contains(call.getMethodDescriptor().getFullMethodName());
  }

  static <Q, A> ServerCall.Listener<Q> reject(ServerCall<Q, A> call, Status status) {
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

  private static Optional<byte[]> first(Metadata headers, Metadata.Key<byte[]> key) {
    Iterable<byte[]> values = headers.getAll(key);
    if (values == null) {
      return Optional.empty();
    }
    Iterator<byte[]> iterator = values.iterator();
    return iterator.hasNext() ? Optional.of(iterator.next()) : Optional.empty();
  }

  private static Metadata.Key<byte[]> rawKey(String name) {
    return InternalMetadata.keyOf(
        name,
        new InternalMetadata.TrustedAsciiMarshaller<byte[]>() {
          @Override
          public byte[] toAsciiString(byte[] value) {
            return value;
          }

          @Override
          public byte[] parseAsciiString(byte[] serialized) {
            return serialized;
          }
        });
  }
}
