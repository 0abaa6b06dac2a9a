package io.kvorum.replica.peer;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.HashResult;
import io.kvorum.replica.peer.CallFailure.RejectionReason;
import io.kvorum.replica.peer.PeerResponse.Change.ChangeError;
import io.kvorum.replica.proto.peer.Answer;
import io.kvorum.replica.proto.peer.ChangeAnswer;
import io.kvorum.replica.proto.peer.ChangeQuestion;
import io.kvorum.replica.proto.peer.HashAnswer;
import io.kvorum.replica.proto.peer.HashQuestion;
import io.kvorum.replica.proto.peer.KeepAliveAnswer;
import io.kvorum.replica.proto.peer.KeepAliveQuestion;
import io.kvorum.replica.proto.peer.Question;
import io.kvorum.replica.proto.peer.TimeToLiveAnswer;
import io.kvorum.replica.proto.peer.TimeToLiveQuestion;
import io.kvorum.replica.proto.peer.VersionAnswer;
import io.kvorum.replica.proto.peer.VersionQuestion;
import java.util.Optional;

/// Converts peer requests and responses to and from the messages in `call.proto`. Input is
/// untrusted: a malformed message decodes to an empty result. Stateless.
final class CallCodec {
  private CallCodec() {}

  static Question encodeRequest(long token, PeerRequest<?> request) {
    Question.Builder proto = Question.newBuilder().setToken(token);
    return switch (request) {
      case PeerRequest.KeepAlive(var lease) ->
          proto.setKeepAlive(KeepAliveQuestion.newBuilder().setLeaseId(lease.value())).build();
      case PeerRequest.TimeToLive(var lease) ->
          proto.setTimeToLive(TimeToLiveQuestion.newBuilder().setLeaseId(lease.value())).build();
      case PeerRequest.Change(var command) ->
          proto.setChange(ChangeQuestion.newBuilder().setCommand(command)).build();
      case PeerRequest.Hash(var revision) ->
          proto.setHash(HashQuestion.newBuilder().setRevision(revision)).build();
      case PeerRequest.Version() -> proto.setVersion(VersionQuestion.getDefaultInstance()).build();
    };
  }

  /// Returns empty for a request type introduced in a later version.
  static Optional<PeerRequest<?>> decode(Question proto) {
    return switch (proto.getQuestionCase()) {
      case KEEP_ALIVE ->
          Optional.of(new PeerRequest.KeepAlive(new LeaseId(proto.getKeepAlive().getLeaseId())));
      case TIME_TO_LIVE ->
          Optional.of(new PeerRequest.TimeToLive(new LeaseId(proto.getTimeToLive().getLeaseId())));
      case CHANGE -> Optional.of(new PeerRequest.Change(proto.getChange().getCommand()));
      case HASH -> Optional.of(new PeerRequest.Hash(proto.getHash().getRevision()));
      case VERSION -> Optional.of(new PeerRequest.Version());
      case QUESTION_NOT_SET -> Optional.empty();
    };
  }

  static Answer encodeResponse(long token, PeerResponse response) {
    Answer.Builder proto = Answer.newBuilder().setToken(token);
    return switch (response) {
      case PeerResponse.KeepAlive(KeepAliveResult.Renewed(var ttlSeconds)) ->
          proto.setKeepAlive(KeepAliveAnswer.newBuilder().setTtlSeconds(ttlSeconds)).build();
      case PeerResponse.KeepAlive(KeepAliveResult.NotFound()) ->
          proto.setKeepAlive(KeepAliveAnswer.getDefaultInstance()).build();
      case PeerResponse.TimeToLive(
              TimeToLiveResult.Alive(var remainingSeconds, var grantedSeconds)) ->
          proto
              .setTimeToLive(
                  TimeToLiveAnswer.newBuilder()
                      .setRemainingSeconds(remainingSeconds)
                      .setGrantedSeconds(grantedSeconds))
              .build();
      case PeerResponse.TimeToLive(TimeToLiveResult.NotFound()) ->
          proto.setTimeToLive(TimeToLiveAnswer.getDefaultInstance()).build();
      case PeerResponse.Change(var changeError) ->
          proto
              .setChange(
                  ChangeAnswer.newBuilder()
                      .setObstacle(
                          switch (changeError) {
                            case NONE -> ChangeAnswer.Obstacle.NONE;
                            case RETRYABLE -> ChangeAnswer.Obstacle.FOR_NOW;
                            case LEARNER_NOT_READY -> ChangeAnswer.Obstacle.LEARNER_NOT_READY;
                            case INVALID -> ChangeAnswer.Obstacle.ILLEGAL;
                          }))
              .build();
      case PeerResponse.Hash hash -> proto.setHash(encodeHash(hash)).build();
      case PeerResponse.Version(var version, var featureLevel) ->
          proto
              .setVersion(
                  VersionAnswer.newBuilder().setVersion(version).setFeatureLevel(featureLevel))
              .build();
    };
  }

  /// Returns empty for a rejection or a malformed response.
  static Optional<PeerResponse> decode(Answer proto) {
    return switch (proto.getAnswerCase()) {
      case KEEP_ALIVE -> decodeKeepAlive(proto.getKeepAlive());
      case TIME_TO_LIVE -> decodeTimeToLive(proto.getTimeToLive());
      case CHANGE -> decodeChange(proto.getChange());
      case HASH -> decodeHash(proto.getHash());
      case VERSION -> decodeVersion(proto.getVersion());
      case REFUSAL, ANSWER_NOT_SET -> Optional.empty();
    };
  }

  private static Optional<PeerResponse> decodeChange(ChangeAnswer proto) {
    return switch (proto.getObstacle()) {
      case NONE -> Optional.of(new PeerResponse.Change(ChangeError.NONE));
      case FOR_NOW -> Optional.of(new PeerResponse.Change(ChangeError.RETRYABLE));
      case LEARNER_NOT_READY -> Optional.of(new PeerResponse.Change(ChangeError.LEARNER_NOT_READY));
      case ILLEGAL -> Optional.of(new PeerResponse.Change(ChangeError.INVALID));
      case UNRECOGNIZED -> Optional.empty();
    };
  }

  private static HashAnswer encodeHash(PeerResponse.Hash response) {
    HashAnswer.Builder proto = HashAnswer.newBuilder();
    return switch (response) {
      case PeerResponse.HashSuccess(
              HashResult(var hash, var compactRevision, var revision),
              var currentRevision) ->
          proto
              .setHash(hash)
              .setCompactRevision(compactRevision)
              .setRevision(revision)
              .setHead(currentRevision)
              .build();
      case PeerResponse.FutureRevision(var currentRevision) ->
          proto.setObstacle(HashAnswer.Obstacle.FUTURE).setHead(currentRevision).build();
      case PeerResponse.CompactedRevision(var compactRevision) ->
          proto
              .setObstacle(HashAnswer.Obstacle.COMPACTED)
              .setCompactRevision(compactRevision)
              .build();
    };
  }

  private static Optional<PeerResponse> decodeHash(HashAnswer proto) {
    return switch (proto.getObstacle()) {
      case NONE ->
          proto.getRevision() > 0 && proto.getHead() >= proto.getRevision()
              ? Optional.of(
                  new PeerResponse.HashSuccess(
                      new HashResult(
                          proto.getHash(), proto.getCompactRevision(), proto.getRevision()),
                      proto.getHead()))
              : Optional.empty();
      case FUTURE -> Optional.of(new PeerResponse.FutureRevision(proto.getHead()));
      case COMPACTED -> Optional.of(new PeerResponse.CompactedRevision(proto.getCompactRevision()));
      case UNRECOGNIZED -> Optional.empty();
    };
  }

  private static Optional<PeerResponse> decodeVersion(VersionAnswer proto) {
    return proto.getFeatureLevel() > 0
        ? Optional.of(new PeerResponse.Version(proto.getVersion(), proto.getFeatureLevel()))
        : Optional.empty();
  }

  static Answer encodeRejection(long token, RejectionReason reason) {
    return Answer.newBuilder()
        .setToken(token)
        .setRefusal(
            switch (reason) {
              case UNSUPPORTED -> Answer.Refusal.UNSUPPORTED;
              case NOT_LEADER -> Answer.Refusal.NOT_LEADER;
              case TIMED_OUT -> Answer.Refusal.TIMED_OUT;
              case OVERLOADED -> Answer.Refusal.OVERLOADED;
              case STOPPED -> Answer.Refusal.STOPPED;
              case OTHER -> Answer.Refusal.UNSPECIFIED;
            })
        .build();
  }

  /// Returns the failure for a response that did not decode: either the peer rejected the request,
  /// or it sent something that this version does not understand.
  static CallFailure decodeFailure(Answer proto) {
    if (!proto.hasRefusal()) {
      return new CallFailure.NoResponse();
    }
    return new CallFailure.Rejected(
        switch (proto.getRefusal()) {
          case UNSUPPORTED -> RejectionReason.UNSUPPORTED;
          case NOT_LEADER -> RejectionReason.NOT_LEADER;
          case TIMED_OUT -> RejectionReason.TIMED_OUT;
          case OVERLOADED -> RejectionReason.OVERLOADED;
          case STOPPED -> RejectionReason.STOPPED;
          case UNSPECIFIED, UNRECOGNIZED -> RejectionReason.OTHER;
        });
  }

  private static Optional<PeerResponse> decodeKeepAlive(KeepAliveAnswer proto) {
    if (proto.getTtlSeconds() < 0) {
      return Optional.empty();
    }
    return Optional.of(
        new PeerResponse.KeepAlive(
            proto.getTtlSeconds() == 0
                ? new KeepAliveResult.NotFound()
                : new KeepAliveResult.Renewed(proto.getTtlSeconds())));
  }

  private static Optional<PeerResponse> decodeTimeToLive(TimeToLiveAnswer proto) {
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
