package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.grpc.Status;
import io.grpc.Status.Code;
import io.kvorum.lease.LeaseId;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Rejection.RevisionBounds;
import io.kvorum.replica.kv.RequestValidator.ValidationError;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalFailure.TimeoutCause;
import io.kvorum.replica.read.ReadFailure;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Pins the status codes and messages of spec/api.md §4, which clients match on.
class GrpcErrorsTest {
  private static final RevisionBounds BOUNDS = new RevisionBounds(3, 5);

  static Stream<Arguments> statuses() {
    return Stream.of(
            validationErrors(),
            rejections(),
            authErrors(),
            proposalFailures(),
            readAndLeaseFailures())
        .flatMap(table -> table);
  }

  private static Stream<Arguments> validationErrors() {
    return Stream.of(
        row(
            of(ValidationError.EMPTY_KEY),
            Code.INVALID_ARGUMENT,
            "etcdserver: key is not provided"),
        row(
            of(ValidationError.VALUE_PROVIDED),
            Code.INVALID_ARGUMENT,
            "etcdserver: value is provided"),
        row(
            of(ValidationError.LEASE_PROVIDED),
            Code.INVALID_ARGUMENT,
            "etcdserver: lease is provided"),
        row(of(ValidationError.NO_OPERATION), Code.INVALID_ARGUMENT, "etcdserver: key not found"),
        row(
            of(ValidationError.TOO_MANY_OPERATIONS),
            Code.INVALID_ARGUMENT,
            "etcdserver: too many operations in txn request"),
        row(
            of(ValidationError.DUPLICATE_KEY),
            Code.INVALID_ARGUMENT,
            "etcdserver: duplicate key given in txn request"),
        row(
            of(ValidationError.INVALID_SORT_OPTION),
            Code.INVALID_ARGUMENT,
            "etcdserver: invalid sort option"),
        row(
            of(ValidationError.STREAM_SORT_UNSUPPORTED),
            Code.UNIMPLEMENTED,
            "RangeStream does not support custom sort orders"),
        row(
            of(ValidationError.STREAM_FILTER_UNSUPPORTED),
            Code.UNIMPLEMENTED,
            "RangeStream does not support revision filters"));
  }

  private static Stream<Arguments> rejections() {
    return Stream.of(
        row(
            of(new Rejection.Compacted(BOUNDS)),
            Code.OUT_OF_RANGE,
            "etcdserver: mvcc: required revision has been compacted"),
        row(
            of(new Rejection.FutureRevision(BOUNDS)),
            Code.OUT_OF_RANGE,
            "etcdserver: mvcc: required revision is a future revision"),
        row(
            of(new Rejection.LeaseNotFound(new LeaseId(7))),
            Code.NOT_FOUND,
            "etcdserver: requested lease not found"),
        row(
            of(new Rejection.LeaseExists(new LeaseId(7))),
            Code.FAILED_PRECONDITION,
            "etcdserver: lease already exists"),
        row(
            of(new Rejection.LeaseTtlTooLarge(9_000_000_001L)),
            Code.OUT_OF_RANGE,
            "etcdserver: too large lease TTL"),
        row(of(new Rejection.KeyNotFound()), Code.INVALID_ARGUMENT, "etcdserver: key not found"),
        row(
            of(new Rejection.NoSpace()),
            Code.RESOURCE_EXHAUSTED,
            "etcdserver: mvcc: database space exceeded"),
        row(of(new Rejection.Corrupt()), Code.DATA_LOSS, "etcdserver: corrupt cluster"));
  }

  private static Stream<Arguments> authErrors() {
    return Stream.of(
        row(of(AuthError.USER_EMPTY), Code.INVALID_ARGUMENT, "etcdserver: user name is empty"),
        row(of(AuthError.INVALID_TOKEN), Code.UNAUTHENTICATED, "etcdserver: invalid auth token"),
        row(
            of(AuthError.OLD_REVISION),
            Code.INVALID_ARGUMENT,
            "etcdserver: revision of auth store is old"),
        row(
            of(AuthError.PERMISSION_DENIED),
            Code.PERMISSION_DENIED,
            "etcdserver: permission denied"),
        row(
            of(AuthError.USER_NOT_FOUND),
            Code.FAILED_PRECONDITION,
            "etcdserver: user name not found"),
        row(
            of(AuthError.USER_EXISTS),
            Code.FAILED_PRECONDITION,
            "etcdserver: user name already exists"),
        row(of(AuthError.ROLE_EMPTY), Code.INVALID_ARGUMENT, "etcdserver: role name is empty"),
        row(
            of(AuthError.ROLE_NOT_FOUND),
            Code.FAILED_PRECONDITION,
            "etcdserver: role name not found"),
        row(
            of(AuthError.ROLE_EXISTS),
            Code.FAILED_PRECONDITION,
            "etcdserver: role name already exists"),
        row(
            of(AuthError.ROLE_NOT_GRANTED),
            Code.FAILED_PRECONDITION,
            "etcdserver: role is not granted to the user"),
        row(
            of(AuthError.PERMISSION_NOT_GIVEN),
            Code.INVALID_ARGUMENT,
            "etcdserver: permission not given"),
        row(
            of(AuthError.PERMISSION_NOT_GRANTED),
            Code.FAILED_PRECONDITION,
            "etcdserver: permission is not granted to the role"),
        row(
            of(AuthError.INVALID_MANAGEMENT),
            Code.INVALID_ARGUMENT,
            "etcdserver: invalid auth management"),
        row(
            of(AuthError.ROOT_USER_MISSING),
            Code.FAILED_PRECONDITION,
            "etcdserver: root user does not exist"),
        row(
            of(AuthError.ROOT_ROLE_MISSING),
            Code.FAILED_PRECONDITION,
            "etcdserver: root user does not have root role"),
        row(
            of(AuthError.NOT_ENABLED),
            Code.FAILED_PRECONDITION,
            "etcdserver: authentication is not enabled"),
        row(
            of(AuthError.AUTH_FAILED),
            Code.INVALID_ARGUMENT,
            "etcdserver: authentication failed, invalid user ID or password"),
        row(
            of(AuthError.NO_PASSWORD),
            Code.UNKNOWN,
            "auth: authentication failed, password was given for no password user"));
  }

  private static Stream<Arguments> proposalFailures() {
    return Stream.of(
        row(
            of(new ProposalFailure.NoLeader()),
            Code.DEADLINE_EXCEEDED,
            "context deadline exceeded"),
        row(
            of(new ProposalFailure.TooManyRequests()),
            Code.RESOURCE_EXHAUSTED,
            "etcdserver: too many requests"),
        row(
            of(new ProposalFailure.UpgradeRequired()),
            Code.FAILED_PRECONDITION,
            "kvorum: request is not supported until all members are upgraded"),
        row(
            of(new ProposalFailure.RequestTooLarge(1_600_000)),
            Code.INVALID_ARGUMENT,
            "etcdserver: request is too large"),
        row(
            of(new ProposalFailure.KeyTooLarge(32_768)),
            Code.INVALID_ARGUMENT,
            "kvorum: key is too large: --max-key-bytes is 32768"),
        row(
            of(new ProposalFailure.StoppedBeforePropose()),
            Code.UNAVAILABLE,
            "etcdserver: server stopped"),
        row(
            of(new ProposalFailure.StoppedAfterPropose()),
            Code.UNAVAILABLE,
            "etcdserver: server stopped"),
        row(
            of(new ProposalFailure.SupersededBySnapshot()),
            Code.UNAVAILABLE,
            "etcdserver: request timed out"),
        row(
            of(new ProposalFailure.TimedOut(TimeoutCause.UNKNOWN)),
            Code.UNAVAILABLE,
            "etcdserver: request timed out"),
        row(
            of(new ProposalFailure.TimedOut(TimeoutCause.LEADER_FAILURE)),
            Code.UNAVAILABLE,
            "etcdserver: request timed out, possibly due to previous leader failure"),
        row(
            of(new ProposalFailure.TimedOut(TimeoutCause.CONNECTION_LOST)),
            Code.UNAVAILABLE,
            "etcdserver: request timed out, possibly due to connection lost"));
  }

  private static Stream<Arguments> readAndLeaseFailures() {
    return Stream.of(
        row(of(ReadFailure.TIMED_OUT), Code.UNAVAILABLE, "etcdserver: request timed out"),
        row(
            of(ReadFailure.TOO_MANY_REQUESTS),
            Code.RESOURCE_EXHAUSTED,
            "etcdserver: too many requests"),
        row(of(ReadFailure.STOPPED), Code.UNAVAILABLE, "etcdserver: server stopped"),
        row(of(LeaseFailure.NOT_PRIMARY), Code.UNKNOWN, "not a primary lessor"),
        row(of(LeaseFailure.NO_LEADER), Code.UNAVAILABLE, "etcdserver: no leader"),
        row(of(LeaseFailure.TIMED_OUT), Code.UNAVAILABLE, "etcdserver: request timed out"),
        row(
            of(LeaseFailure.TOO_MANY_REQUESTS),
            Code.RESOURCE_EXHAUSTED,
            "etcdserver: too many requests"),
        row(of(LeaseFailure.STOPPED), Code.UNAVAILABLE, "etcdserver: server stopped"));
  }

  @ParameterizedTest(name = "{2}")
  @MethodSource("statuses")
  void failure_mapped_matchesEtcdCodeAndMessage(Status status, Code code, String message) {
    assertThat(status.getCode()).isEqualTo(code);
    assertThat(status.getDescription()).isEqualTo(message);
  }

  private static Arguments row(Status status, Code code, String message) {
    return arguments(status, code, message);
  }

  private static Status of(ValidationError validationError) {
    return GrpcErrors.toStatus(validationError);
  }

  private static Status of(Rejection rejection) {
    return GrpcErrors.toStatus(rejection);
  }

  private static Status of(AuthError rejection) {
    return GrpcErrors.toStatus(rejection);
  }

  private static Status of(ProposalFailure failure) {
    return GrpcErrors.toStatus(failure);
  }

  private static Status of(ReadFailure failure) {
    return GrpcErrors.toStatus(failure);
  }

  private static Status of(LeaseFailure failure) {
    return GrpcErrors.toStatus(failure);
  }
}
