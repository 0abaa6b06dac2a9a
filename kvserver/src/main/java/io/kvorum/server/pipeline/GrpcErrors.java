package io.kvorum.server.pipeline;

import io.grpc.Status;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.StandbyError;
import io.kvorum.replica.kv.RequestValidator.ValidationError;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.read.ReadFailure;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Maps failures to gRPC statuses (spec/api.md §4). Clients match errors by message, so the
/// messages are byte-for-byte identical to etcd's. etcd sends some errors as `UNKNOWN` even though
/// its error table assigns them a code; this server sends the code from the table.
public final class GrpcErrors {
  static final Status NO_SPACE =
      Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: mvcc: database space exceeded");
  static final Status NO_LEADER = Status.UNAVAILABLE.withDescription("etcdserver: no leader");
  public static final Status NOT_LEADER = failedPrecondition("etcdserver: not leader");
  public static final Status BAD_LEADER_TRANSFEREE =
      failedPrecondition("etcdserver: bad leader transferee");
  public static final Status TRANSFER_TIMED_OUT =
      Status.UNKNOWN.withDescription(
          "etcdserver: request timed out, leader transfer took too long");
  public static final Status WRONG_DOWNGRADE_FORMAT =
      invalidArgument("etcdserver: wrong downgrade target version format");
  public static final Status INVALID_DOWNGRADE_TARGET =
      invalidArgument("etcdserver: invalid downgrade target version");
  public static final Status NO_CLUSTER_VERSION =
      failedPrecondition("etcdserver: cluster version not found during downgrade");

  /// Returned for a cluster downgrade request, which etcd would accept.
  public static final Status DOWNGRADE_UNSUPPORTED =
      failedPrecondition(
          "kvorum: downgrading a cluster is not supported; restore a backup on the older version,"
              + " or copy the keys with 'etcdctl make-mirror'");

  public static final Status UNKNOWN_METHOD =
      Status.UNKNOWN.withDescription("etcdserver: unknown method");
  static final Status NOT_SUPPORTED_FOR_LEARNER =
      failedPrecondition("etcdserver: rpc not supported for learner");
  static final Status INVALID_CLIENT_API_VERSION =
      invalidArgument("etcdserver: invalid client api version");
  public static final Status COMPACTED =
      Status.OUT_OF_RANGE.withDescription("etcdserver: mvcc: required revision has been compacted");
  static final Status FUTURE_REVISION =
      Status.OUT_OF_RANGE.withDescription(
          "etcdserver: mvcc: required revision is a future revision");

  private static final Status TOO_MANY_OPERATIONS =
      invalidArgument("etcdserver: too many operations in txn request");
  private static final Status KEY_NOT_FOUND = invalidArgument("etcdserver: key not found");
  public static final Status TOO_MANY_REQUESTS =
      Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests");
  static final Status REQUEST_TOO_LARGE = invalidArgument("etcdserver: request is too large");
  static final Status CONNECTION_CLOSED =
      Status.UNAVAILABLE.withDescription("kvorum: the connection is being closed");
  static final Status TOO_MANY_CONNECTIONS =
      Status.UNAVAILABLE.withDescription("kvorum: too many connections");
  public static final Status TOO_MANY_LEASES =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "kvorum: too many leases; revoke some, or give the members a larger heap");
  private static final Status TIMED_OUT =
      Status.UNAVAILABLE.withDescription("etcdserver: request timed out");
  public static final Status STOPPED =
      Status.UNAVAILABLE.withDescription("etcdserver: server stopped");

  // Lock and Election errors, which have no specific status codes (spec/api.md §3.8).

  public static final Status LOCK_EXPIRED =
      Status.UNKNOWN.withDescription("mutex: session is expired");

  public static final Status ELECTION_NOT_LEADER =
      Status.UNKNOWN.withDescription("election: not leader");
  public static final Status ELECTION_NO_LEADER =
      Status.UNKNOWN.withDescription("election: no leader");
  public static final Status LEADER_MISSING =
      Status.UNKNOWN.withDescription("\"leader\" field must be provided");

  static final Status REBASING =
      Status.UNAVAILABLE.withDescription("kvorum: the standby is copying its source");

  private GrpcErrors() {}

  /// Returns the status for a watch response that exceeds the maximum gRPC message size.
  public static Status watchResponseTooLarge(long bytes) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: trying to send message larger than max (%d vs. %d)"
            .formatted(bytes, Integer.MAX_VALUE));
  }

  public static Status toStatus(ValidationError validationError) {
    return switch (validationError) {
      case EMPTY_KEY -> invalidArgument("etcdserver: key is not provided");
      case VALUE_PROVIDED -> invalidArgument("etcdserver: value is provided");
      case LEASE_PROVIDED -> invalidArgument("etcdserver: lease is provided");
      case NO_OPERATION -> KEY_NOT_FOUND;
      case TOO_MANY_OPERATIONS -> TOO_MANY_OPERATIONS;
      case DUPLICATE_KEY -> invalidArgument("etcdserver: duplicate key given in txn request");
      case INVALID_SORT_OPTION -> invalidArgument("etcdserver: invalid sort option");
      case STREAM_SORT_UNSUPPORTED ->
          Status.UNIMPLEMENTED.withDescription("RangeStream does not support custom sort orders");
      case STREAM_FILTER_UNSUPPORTED ->
          Status.UNIMPLEMENTED.withDescription("RangeStream does not support revision filters");
    };
  }

  /// Returns the status for a command rejected by the state machine.
  public static Status toStatus(Rejection rejection) {
    return switch (rejection) {
      case Rejection.Compacted compacted -> COMPACTED;
      case Rejection.FutureRevision futureRevision -> FUTURE_REVISION;
      case Rejection.LeaseNotFound leaseNotFound ->
          Status.NOT_FOUND.withDescription("etcdserver: requested lease not found");
      case Rejection.LeaseExists leaseExists ->
          Status.FAILED_PRECONDITION.withDescription("etcdserver: lease already exists");
      case Rejection.LeaseTtlTooLarge leaseTtlTooLarge ->
          Status.OUT_OF_RANGE.withDescription("etcdserver: too large lease TTL");
      case Rejection.KeyNotFound keyNotFound -> KEY_NOT_FOUND;
      case Rejection.RetainedValuesTooLarge valuesTooLarge -> REQUEST_TOO_LARGE;
      case Rejection.NoSpace noSpace -> NO_SPACE;
      case Rejection.TooManyAlarms tooManyAlarms ->
          Status.RESOURCE_EXHAUSTED.withDescription("kvorum: too many alarms");
      case Rejection.Corrupt corrupt ->
          Status.DATA_LOSS.withDescription("etcdserver: corrupt cluster");
      case Rejection.Membership(var error) -> toStatus(error);
      case Rejection.Auth(var error) -> toStatus(error);
      case Rejection.Standby(var error) -> toStatus(error);
    };
  }

  private static Status toStatus(StandbyError error) {
    return switch (error) {
      case READ_ONLY ->
          failedPrecondition(
              "kvorum: the cluster is a standby, which serves only reads and watches");
      case PROMOTING -> ReadinessInterceptor.NOT_EXECUTED;
      case NOT_A_STANDBY -> failedPrecondition("kvorum: the cluster is not a standby");
      case IN_USE -> failedPrecondition("kvorum: the cluster has data of its own");
      case COPYING -> REBASING;
      case OUT_OF_ORDER -> failedPrecondition("kvorum: the standby is in another phase");
    };
  }

  /// Returns the status with which to close an already accepted call, if `failure` only requires
  /// the client to reauthenticate. It keeps the message but uses the code `UNAVAILABLE`, which
  /// makes etcd clients fetch a new token and resume.
  public static Optional<Status> reauthenticationStatus(Status failure) {
    return Stream.of(AuthError.USER_EMPTY, AuthError.INVALID_TOKEN, AuthError.OLD_REVISION)
        .map(rejection -> toStatus(rejection).getDescription())
        .filter(message -> Objects.equals(message, failure.getDescription()))
        .findFirst()
        .map(Status.UNAVAILABLE::withDescription);
  }

  /// Returns whether a status reports that authentication or authorization failed. Locks and
  /// elections replace the code, so the message decides.
  static boolean isDenial(Status failure) {
    return Stream.of(
            AuthError.USER_EMPTY,
            AuthError.INVALID_TOKEN,
            AuthError.OLD_REVISION,
            AuthError.PERMISSION_DENIED,
            AuthError.AUTH_FAILED,
            AuthError.NO_PASSWORD)
        .anyMatch(
            error -> Objects.equals(toStatus(error).getDescription(), failure.getDescription()));
  }

  public static Status toStatus(AuthError rejection) {
    return switch (rejection) {
      case USER_EMPTY -> invalidArgument("etcdserver: user name is empty");
      case INVALID_TOKEN ->
          Status.UNAUTHENTICATED.withDescription("etcdserver: invalid auth token");
      case OLD_REVISION -> invalidArgument("etcdserver: revision of auth store is old");
      case PERMISSION_DENIED ->
          Status.PERMISSION_DENIED.withDescription("etcdserver: permission denied");
      case USER_NOT_FOUND -> failedPrecondition("etcdserver: user name not found");
      case USER_EXISTS -> failedPrecondition("etcdserver: user name already exists");
      case ROLE_EMPTY -> invalidArgument("etcdserver: role name is empty");
      case ROLE_NOT_FOUND -> failedPrecondition("etcdserver: role name not found");
      case ROLE_EXISTS -> failedPrecondition("etcdserver: role name already exists");
      case ROLE_NOT_GRANTED -> failedPrecondition("etcdserver: role is not granted to the user");
      case PERMISSION_NOT_GIVEN -> invalidArgument("etcdserver: permission not given");
      case PERMISSION_NOT_GRANTED ->
          failedPrecondition("etcdserver: permission is not granted to the role");
      case INVALID_MANAGEMENT -> invalidArgument("etcdserver: invalid auth management");
      case ROOT_USER_MISSING -> failedPrecondition("etcdserver: root user does not exist");
      case ROOT_ROLE_MISSING -> failedPrecondition("etcdserver: root user does not have root role");
      case NOT_ENABLED -> failedPrecondition("etcdserver: authentication is not enabled");
      case AUTH_FAILED ->
          invalidArgument("etcdserver: authentication failed, invalid user ID or password");
      case STORE_FULL ->
          Status.RESOURCE_EXHAUSTED.withDescription(
              "kvorum: too many users, roles and permissions; delete some, or give the members a"
                  + " larger heap");
      case NO_PASSWORD -> // etcd has no code for this error either
          Status.UNKNOWN.withDescription(
              "auth: authentication failed, password was given for no password user");
    };
  }

  /// Returns the status for a rejected membership change.
  public static Status toStatus(MembershipError rejection) {
    return switch (rejection) {
      case INVALID_URLS -> invalidArgument("etcdserver: given member URLs are invalid");
      case MEMBER_EXISTS -> failedPrecondition("etcdserver: member ID already exist");
      case MEMBER_NOT_FOUND -> Status.NOT_FOUND.withDescription("etcdserver: member not found");
      case PEER_URL_EXISTS -> failedPrecondition("etcdserver: Peer URLs already exists");
      case TOO_MANY_LEARNERS ->
          failedPrecondition("etcdserver: too many learner members in cluster");
      case NOT_A_LEARNER -> failedPrecondition("etcdserver: can only promote a learner member");
      case LEARNER_NOT_READY ->
          failedPrecondition(
              "etcdserver: can only promote a learner member which is in sync with leader");
      case NOT_ENOUGH_STARTED -> // UNKNOWN, as in etcd
          Status.UNKNOWN.withDescription(
              "etcdserver: re-configuration failed due to not enough started members");
      case UNHEALTHY -> Status.UNAVAILABLE.withDescription("etcdserver: unhealthy cluster");
      case MEMBER_IS_UP -> failedPrecondition("kvorum: the member is running");
      case REPLACEMENT_IN_PROGRESS ->
          failedPrecondition("kvorum: another replacement is in progress");
      case REMOVED_BY_OPERATOR -> failedPrecondition("kvorum: an operator has removed this member");
    };
  }

  /// Formats a status the way grpc-go does, for watch responses, which can only carry it as a
  /// string.
  public static String toGoErrorString(Status status) {
    return "rpc error: code = %s desc = %s"
        .formatted(MetricsInterceptor.goName(status.getCode()), status.getDescription());
  }

  /// Returns the status for a failed proposal. If there was no leader for the entire request
  /// timeout, the client gets a context error, as it would from etcd.
  public static Status toStatus(ProposalFailure failure) {
    return switch (failure) {
      case ProposalFailure.NoLeader noLeader ->
          Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
      case ProposalFailure.TooManyRequests requests -> TOO_MANY_REQUESTS;
      case ProposalFailure.ChangeRejected(var rejection) -> toStatus(rejection);
      case ProposalFailure.UpgradeRequired upgradeRequired ->
          failedPrecondition("kvorum: request is not supported until all members are upgraded");
      case ProposalFailure.RequestTooLarge requestTooLarge -> REQUEST_TOO_LARGE;
      case ProposalFailure.KeyTooLarge(int maxBytes) ->
          invalidArgument("kvorum: key is too large: --max-key-bytes is " + maxBytes);
      case ProposalFailure.StoppedBeforePropose stoppedBeforePropose -> STOPPED;
      case ProposalFailure.StoppedAfterPropose stoppedAfterPropose -> STOPPED;
      case ProposalFailure.SupersededBySnapshot superseded -> TIMED_OUT;
      case ProposalFailure.TimedOut(var timeoutCause, var lateResult) ->
          switch (timeoutCause) {
            case UNKNOWN -> TIMED_OUT;
            case LEADER_FAILURE -> timedOut("possibly due to previous leader failure");
            case CONNECTION_LOST -> timedOut("possibly due to connection lost");
          };
    };
  }

  /// Returns the status for a failed linearizable read.
  public static Status toStatus(ReadFailure failure) {
    return switch (failure) {
      case TIMED_OUT, APPLIER_STALLED -> TIMED_OUT;
      case NO_LEADER -> NO_LEADER;
      case TOO_MANY_REQUESTS -> TOO_MANY_REQUESTS;
      case STOPPED -> STOPPED;
    };
  }

  public static Status toStatus(LeaseFailure failure) {
    return switch (failure) {
      case NOT_PRIMARY -> Status.UNKNOWN.withDescription("not a primary lessor");
      case NO_LEADER -> NO_LEADER;
      case TIMED_OUT -> TIMED_OUT;
      case TOO_MANY_REQUESTS -> TOO_MANY_REQUESTS;
      case STOPPED -> STOPPED;
    };
  }

  /// Returns the status for a read at a compacted or future revision.
  public static Status toStatus(RevisionOutOfRangeException exception) {
    return switch (exception.kind()) {
      case COMPACTED -> COMPACTED;
      case FUTURE -> FUTURE_REVISION;
    };
  }

  /// Returns the status for a backup that could not be created or sent.
  public static Status snapshotFailed(IOException cause) {
    return Status.INTERNAL.withDescription("kvorum: snapshot failed: " + cause.getMessage());
  }

  /// Returns the status for a range or transaction response that exceeds the maximum gRPC message
  /// size.
  public static Status readResponseTooLarge(long responseBytes) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "trying to send message larger than max (%d vs. %d)"
            .formatted(responseBytes, Integer.MAX_VALUE));
  }

  private static Status invalidArgument(String message) {
    return Status.INVALID_ARGUMENT.withDescription(message);
  }

  private static Status failedPrecondition(String message) {
    return Status.FAILED_PRECONDITION.withDescription(message);
  }

  private static Status timedOut(String cause) {
    return Status.UNAVAILABLE.withDescription("etcdserver: request timed out, " + cause);
  }
}
