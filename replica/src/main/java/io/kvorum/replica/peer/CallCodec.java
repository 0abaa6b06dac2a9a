package io.kvorum.replica.peer;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.HashResult;
import io.kvorum.replica.peer.CallFailure.RejectionReason;
import io.kvorum.replica.peer.PeerResponse.Change.ChangeError;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.CallResponse;
import io.kvorum.replica.proto.peer.PeerAdminRequest;
import io.kvorum.replica.proto.peer.PeerAdminResponse;
import io.kvorum.replica.proto.peer.PeerChangeRequest;
import io.kvorum.replica.proto.peer.PeerChangeResponse;
import io.kvorum.replica.proto.peer.PeerHashRequest;
import io.kvorum.replica.proto.peer.PeerHashResponse;
import io.kvorum.replica.proto.peer.PeerKeepAliveRequest;
import io.kvorum.replica.proto.peer.PeerKeepAliveResponse;
import io.kvorum.replica.proto.peer.PeerTimeToLiveRequest;
import io.kvorum.replica.proto.peer.PeerTimeToLiveResponse;
import io.kvorum.replica.proto.peer.PeerVersionRequest;
import io.kvorum.replica.proto.peer.PeerVersionResponse;
import java.util.Optional;

/// Converts peer requests and responses to and from the messages in `call.proto`. Input is
/// untrusted: a malformed message decodes to an empty result. Stateless.
final class CallCodec {
  private CallCodec() {}

  static CallRequest encodeRequest(long requestId, PeerRequest<?> request) {
    CallRequest.Builder proto = CallRequest.newBuilder().setRequestId(requestId);
    return switch (request) {
      case PeerRequest.KeepAlive(var lease) ->
          proto.setKeepAlive(PeerKeepAliveRequest.newBuilder().setLeaseId(lease.value())).build();
      case PeerRequest.TimeToLive(var lease) ->
          proto.setTimeToLive(PeerTimeToLiveRequest.newBuilder().setLeaseId(lease.value())).build();
      case PeerRequest.Change(var command) ->
          proto.setChange(PeerChangeRequest.newBuilder().setCommand(command)).build();
      case PeerRequest.Hash(var revision) ->
          proto.setHash(PeerHashRequest.newBuilder().setRevision(revision)).build();
      case PeerRequest.Version() ->
          proto.setVersion(PeerVersionRequest.getDefaultInstance()).build();
      case PeerRequest.Admin(var method, var payload) ->
          proto
              .setAdmin(PeerAdminRequest.newBuilder().setMethod(method).setPayload(payload))
              .build();
    };
  }

  /// Returns empty for a request type introduced in a later version.
  static Optional<PeerRequest<?>> decode(CallRequest proto) {
    return switch (proto.getRequestCase()) {
      case KEEP_ALIVE ->
          Optional.of(new PeerRequest.KeepAlive(new LeaseId(proto.getKeepAlive().getLeaseId())));
      case TIME_TO_LIVE ->
          Optional.of(new PeerRequest.TimeToLive(new LeaseId(proto.getTimeToLive().getLeaseId())));
      case CHANGE -> Optional.of(new PeerRequest.Change(proto.getChange().getCommand()));
      case HASH -> Optional.of(new PeerRequest.Hash(proto.getHash().getRevision()));
      case VERSION -> Optional.of(new PeerRequest.Version());
      case ADMIN ->
          Optional.of(
              new PeerRequest.Admin(proto.getAdmin().getMethod(), proto.getAdmin().getPayload()));
      case REQUEST_NOT_SET -> Optional.empty();
    };
  }

  static CallResponse encodeResponse(long requestId, PeerResponse response) {
    CallResponse.Builder proto = CallResponse.newBuilder().setRequestId(requestId);
    return switch (response) {
      case PeerResponse.KeepAlive(KeepAliveResult.Renewed(var ttlSeconds)) ->
          proto.setKeepAlive(PeerKeepAliveResponse.newBuilder().setTtlSeconds(ttlSeconds)).build();
      case PeerResponse.KeepAlive(KeepAliveResult.NotFound()) ->
          proto.setKeepAlive(PeerKeepAliveResponse.getDefaultInstance()).build();
      case PeerResponse.TimeToLive(
              TimeToLiveResult.Alive(var remainingSeconds, var grantedSeconds)) ->
          proto
              .setTimeToLive(
                  PeerTimeToLiveResponse.newBuilder()
                      .setRemainingSeconds(remainingSeconds)
                      .setGrantedSeconds(grantedSeconds))
              .build();
      case PeerResponse.TimeToLive(TimeToLiveResult.NotFound()) ->
          proto.setTimeToLive(PeerTimeToLiveResponse.getDefaultInstance()).build();
      case PeerResponse.Change(var error) ->
          proto
              .setChange(PeerChangeResponse.newBuilder().setError(encodeChangeError(error)))
              .build();
      case PeerResponse.Admin(var payload) ->
          proto.setAdmin(PeerAdminResponse.newBuilder().setPayload(payload)).build();
      case PeerResponse.Hash hash -> proto.setHash(encodeHash(hash)).build();
      case PeerResponse.Version(var version, var featureLevel) ->
          proto
              .setVersion(
                  PeerVersionResponse.newBuilder()
                      .setVersion(version)
                      .setFeatureLevel(featureLevel))
              .build();
    };
  }

  /// Returns empty for a rejection or a malformed response.
  static Optional<PeerResponse> decode(CallResponse proto) {
    return switch (proto.getResponseCase()) {
      case KEEP_ALIVE -> decodeKeepAlive(proto.getKeepAlive());
      case TIME_TO_LIVE -> decodeTimeToLive(proto.getTimeToLive());
      case CHANGE -> decodeChange(proto.getChange());
      case HASH -> decodeHash(proto.getHash());
      case VERSION -> decodeVersion(proto.getVersion());
      case ADMIN -> Optional.of(new PeerResponse.Admin(proto.getAdmin().getPayload()));
      case REJECTION, RESPONSE_NOT_SET -> Optional.empty();
    };
  }

  private static PeerChangeResponse.ErrorCode encodeChangeError(ChangeError error) {
    return switch (error) {
      case NONE -> PeerChangeResponse.ErrorCode.NONE;
      case RETRYABLE -> PeerChangeResponse.ErrorCode.RETRYABLE;
      case LEARNER_NOT_READY -> PeerChangeResponse.ErrorCode.LEARNER_NOT_READY;
      case INVALID -> PeerChangeResponse.ErrorCode.INVALID;
      case MEMBER_NOT_FOUND -> PeerChangeResponse.ErrorCode.MEMBER_NOT_FOUND;
      case MEMBER_IS_UP -> PeerChangeResponse.ErrorCode.MEMBER_IS_UP;
      case REPLACEMENT_IN_PROGRESS -> PeerChangeResponse.ErrorCode.REPLACEMENT_IN_PROGRESS;
      case UNHEALTHY -> PeerChangeResponse.ErrorCode.UNHEALTHY;
    };
  }

  private static Optional<PeerResponse> decodeChange(PeerChangeResponse proto) {
    return switch (proto.getError()) {
      case NONE -> Optional.of(new PeerResponse.Change(ChangeError.NONE));
      case RETRYABLE -> Optional.of(new PeerResponse.Change(ChangeError.RETRYABLE));
      case LEARNER_NOT_READY -> Optional.of(new PeerResponse.Change(ChangeError.LEARNER_NOT_READY));
      case INVALID -> Optional.of(new PeerResponse.Change(ChangeError.INVALID));
      case MEMBER_NOT_FOUND -> Optional.of(new PeerResponse.Change(ChangeError.MEMBER_NOT_FOUND));
      case MEMBER_IS_UP -> Optional.of(new PeerResponse.Change(ChangeError.MEMBER_IS_UP));
      case REPLACEMENT_IN_PROGRESS ->
          Optional.of(new PeerResponse.Change(ChangeError.REPLACEMENT_IN_PROGRESS));
      case UNHEALTHY -> Optional.of(new PeerResponse.Change(ChangeError.UNHEALTHY));
      case UNRECOGNIZED -> Optional.empty();
    };
  }

  private static PeerHashResponse encodeHash(PeerResponse.Hash response) {
    PeerHashResponse.Builder proto = PeerHashResponse.newBuilder();
    return switch (response) {
      case PeerResponse.HashSuccess(
              HashResult(var hash, var compactRevision, var revision),
              var currentRevision) ->
          proto
              .setHash(hash)
              .setCompactRevision(compactRevision)
              .setRevision(revision)
              .setCurrentRevision(currentRevision)
              .build();
      case PeerResponse.FutureRevision(var currentRevision) ->
          proto
              .setError(PeerHashResponse.ErrorCode.FUTURE_REVISION)
              .setCurrentRevision(currentRevision)
              .build();
      case PeerResponse.CompactedRevision(var compactRevision) ->
          proto
              .setError(PeerHashResponse.ErrorCode.COMPACTED)
              .setCompactRevision(compactRevision)
              .build();
    };
  }

  private static Optional<PeerResponse> decodeHash(PeerHashResponse proto) {
    return switch (proto.getError()) {
      case NONE ->
          proto.getRevision() > 0 && proto.getCurrentRevision() >= proto.getRevision()
              ? Optional.of(
                  new PeerResponse.HashSuccess(
                      new HashResult(
                          proto.getHash(), proto.getCompactRevision(), proto.getRevision()),
                      proto.getCurrentRevision()))
              : Optional.empty();
      case FUTURE_REVISION ->
          Optional.of(new PeerResponse.FutureRevision(proto.getCurrentRevision()));
      case COMPACTED -> Optional.of(new PeerResponse.CompactedRevision(proto.getCompactRevision()));
      case UNRECOGNIZED -> Optional.empty();
    };
  }

  private static Optional<PeerResponse> decodeVersion(PeerVersionResponse proto) {
    return proto.getFeatureLevel() > 0
        ? Optional.of(new PeerResponse.Version(proto.getVersion(), proto.getFeatureLevel()))
        : Optional.empty();
  }

  static CallResponse encodeRejection(long requestId, RejectionReason reason) {
    return CallResponse.newBuilder()
        .setRequestId(requestId)
        .setRejection(
            switch (reason) {
              case UNSUPPORTED -> CallResponse.RejectionReason.UNSUPPORTED;
              case NOT_LEADER -> CallResponse.RejectionReason.NOT_LEADER;
              case TIMED_OUT -> CallResponse.RejectionReason.TIMED_OUT;
              case OVERLOADED -> CallResponse.RejectionReason.OVERLOADED;
              case STOPPED -> CallResponse.RejectionReason.STOPPED;
              case OTHER -> CallResponse.RejectionReason.UNSPECIFIED;
            })
        .build();
  }

  /// Returns the failure for a response that did not decode: either the peer rejected the request,
  /// or it sent something that this version does not understand.
  static CallFailure decodeFailure(CallResponse proto) {
    if (!proto.hasRejection()) {
      return new CallFailure.NoResponse();
    }
    return new CallFailure.Rejected(
        switch (proto.getRejection()) {
          case UNSUPPORTED -> RejectionReason.UNSUPPORTED;
          case NOT_LEADER -> RejectionReason.NOT_LEADER;
          case TIMED_OUT -> RejectionReason.TIMED_OUT;
          case OVERLOADED -> RejectionReason.OVERLOADED;
          case STOPPED -> RejectionReason.STOPPED;
          case UNSPECIFIED, UNRECOGNIZED -> RejectionReason.OTHER;
        });
  }

  private static Optional<PeerResponse> decodeKeepAlive(PeerKeepAliveResponse proto) {
    if (proto.getTtlSeconds() < 0) {
      return Optional.empty();
    }
    return Optional.of(
        new PeerResponse.KeepAlive(
            proto.getTtlSeconds() == 0
                ? new KeepAliveResult.NotFound()
                : new KeepAliveResult.Renewed(proto.getTtlSeconds())));
  }

  private static Optional<PeerResponse> decodeTimeToLive(PeerTimeToLiveResponse proto) {
    if (proto.getRemainingSeconds() < 0 || proto.getGrantedSeconds() < 0) {
      return Optional.empty();
    }
    return Optional.of(
        new PeerResponse.TimeToLive(
            proto.getGrantedSeconds() == 0
                ? new TimeToLiveResult.NotFound()
                : new TimeToLiveResult.Alive(
                    proto.getRemainingSeconds(), proto.getGrantedSeconds())));
  }
}
