package io.kvorum.server.auth;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthDisableResponse;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthEnableResponse;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleAddResponse;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteResponse;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleGetResponse;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionResponse;
import io.kvorum.proto.etcd.AuthRoleListRequest;
import io.kvorum.proto.etcd.AuthRoleListResponse;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionResponse;
import io.kvorum.proto.etcd.AuthStatusRequest;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserAddResponse;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordResponse;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserDeleteResponse;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserGetResponse;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleResponse;
import io.kvorum.proto.etcd.AuthUserListRequest;
import io.kvorum.proto.etcd.AuthUserListResponse;
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.proto.etcd.AuthUserRevokeRoleResponse;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.Passwords;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.net.EventLoops;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.ConfirmedReads;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import io.kvorum.server.rpc.ResponseHeaders;
import io.kvorum.server.rpc.Writes;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// Serves etcd's Auth API: users, roles and permissions (spec/api.md §3.7). Changes are proposed
/// through [Writes]. Only password hashes are written to the log, never plaintext passwords.
public final class AuthService extends AuthGrpc.AuthImplBase {
  /// The permission reported for the `root` role.
  private static final Permission EVERYTHING =
      Permission.newBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .build();

  private final Writes writes;
  private final ConfirmedReads reads;
  private final ResponseHeaders headers;
  private final AccessControl access;
  private final Authenticator authenticator;

  public AuthService(
      Writes writes,
      ConfirmedReads reads,
      ResponseHeaders headers,
      AccessControl access,
      EventLoops loops,
      Passwords passwords,
      Optional<SignedTokens> signed) {
    this.writes = writes;
    this.reads = reads;
    this.headers = headers;
    this.access = access;
    this.authenticator = new Authenticator(writes, access, headers, loops, passwords, signed);
  }

  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
    Reply<AuthenticateResponse> reply = Reply.to(observer);
    reads.whenConfirmed(reply, () -> authenticator.logIn(request, reply));
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> observer) {
    Reply<AuthUserAddResponse> reply = Reply.to(observer);
    AuthUserAddRequest.Builder logged = request.toBuilder().clearPassword().clearHashedPassword();
    withHash(
        request.getOptions().getNoPassword()
            ? Optional.empty()
            : Optional.of(request.getPassword()),
        reply,
        hash ->
            change(
                change -> change.setUserAdd(logged.setHashedPassword(hash)),
                reply,
                header -> AuthUserAddResponse.newBuilder().setHeader(header).build()));
  }

  /// Setting an empty password disables password authentication for the user.
  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request,
      StreamObserver<AuthUserChangePasswordResponse> observer) {
    Reply<AuthUserChangePasswordResponse> reply = Reply.to(observer);
    AuthUserChangePasswordRequest.Builder logged =
        request.toBuilder().clearPassword().clearHashedPassword();
    withHash(
        Optional.of(request.getPassword()).filter(password -> !password.isEmpty()),
        reply,
        hash ->
            change(
                change -> change.setUserChangePassword(logged.setHashedPassword(hash)),
                reply,
                header -> AuthUserChangePasswordResponse.newBuilder().setHeader(header).build()));
  }

  /// Passes the Base64 hash of the password to `then`, or an empty string if there is no password.
  /// Hashing is expensive, so the caller is also authorized beforehand.
  private void withHash(Optional<String> password, Reply<?> reply, Consumer<String> then) {
    if (password.isEmpty()) {
      then.accept("");
      return;
    }
    read(
        RequiredAccess.ROOT,
        reply,
        ignored ->
            authenticator.hash(
                password.get(),
                reply,
                hash -> then.accept(Base64.getEncoder().encodeToString(hash.toByteArray()))));
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> observer) {
    change(
        change -> change.setEnable(request),
        Reply.to(observer),
        header -> AuthEnableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void authDisable(
      AuthDisableRequest request, StreamObserver<AuthDisableResponse> observer) {
    change(
        change -> change.setDisable(request),
        Reply.to(observer),
        header -> AuthDisableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> observer) {
    change(
        change -> change.setUserDelete(request),
        Reply.to(observer),
        header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> observer) {
    change(
        change -> change.setUserGrantRole(request),
        Reply.to(observer),
        header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> observer) {
    change(
        change -> change.setUserRevokeRole(request),
        Reply.to(observer),
        header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> observer) {
    change(
        change -> change.setRoleAdd(request),
        Reply.to(observer),
        header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> observer) {
    change(
        change -> change.setRoleDelete(request),
        Reply.to(observer),
        header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request,
      StreamObserver<AuthRoleGrantPermissionResponse> observer) {
    change(
        change -> change.setRoleGrantPermission(request),
        Reply.to(observer),
        header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> observer) {
    change(
        change -> change.setRoleRevokePermission(request),
        Reply.to(observer),
        header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build());
  }

  private <A> void change(
      UnaryOperator<AuthChange.Builder> change,
      Reply<A> reply,
      Function<ResponseHeader, A> response) {
    writes.propose(
        LogCommand.newBuilder().setAuthChange(change.apply(AuthChange.newBuilder())),
        0,
        reply,
        (applied, header) -> response.apply(header));
  }

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> observer) {
    Reply<AuthStatusResponse> reply = Reply.to(observer);
    read(
        RequiredAccess.NOTHING,
        reply,
        state ->
            reply.send(
                AuthStatusResponse.newBuilder()
                    .setHeader(headerNow())
                    .setEnabled(state.isEnabled())
                    .setAuthRevision(state.revision())
                    .build()));
  }

  @Override
  public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> observer) {
    Reply<AuthUserListResponse> reply = Reply.to(observer);
    read(
        RequiredAccess.ROOT,
        reply,
        state -> {
          AuthUserListResponse.Builder response =
              AuthUserListResponse.newBuilder().setHeader(headerNow());
          state.users().forEach(user -> response.addUsersBytes(user.getName()));
          reply.send(response.build());
        });
  }

  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> observer) {
    Reply<AuthUserGetResponse> reply = Reply.to(observer);
    read(
        new RequiredAccess.ShowUser(request.getName()),
        reply,
        state ->
            state
                .user(request.getName())
                .map(User::getRolesList)
                .ifPresentOrElse(
                    roles ->
                        reply.send(
                            AuthUserGetResponse.newBuilder()
                                .setHeader(headerNow())
                                .addAllRoles(roles)
                                .build()),
                    () -> reply.fail(GrpcErrors.statusOf(AuthRefusal.USER_NOT_FOUND))));
  }

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> observer) {
    Reply<AuthRoleListResponse> reply = Reply.to(observer);
    read(
        RequiredAccess.ROOT,
        reply,
        state -> {
          AuthRoleListResponse.Builder response =
              AuthRoleListResponse.newBuilder().setHeader(headerNow());
          state.roles().forEach(role -> response.addRolesBytes(role.getName()));
          reply.send(response.build());
        });
  }

  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> observer) {
    Reply<AuthRoleGetResponse> reply = Reply.to(observer);
    boolean isRoot = request.getRole().equals(AuthState.ROOT);
    read(
        new RequiredAccess.ShowRole(request.getRole()),
        reply,
        state ->
            state
                .role(request.getRole())
                .map(role -> isRoot ? List.of(EVERYTHING) : role.getKeyPermissionList())
                .ifPresentOrElse(
                    permissions ->
                        reply.send(
                            AuthRoleGetResponse.newBuilder()
                                .setHeader(headerNow())
                                .addAllPerm(permissions)
                                .build()),
                    () -> reply.fail(GrpcErrors.statusOf(AuthRefusal.ROLE_NOT_FOUND))));
  }

  private ResponseHeader headerNow() {
    return headers.at(access.head());
  }

  /// Performs a linearizable read of the auth state and passes it to `answer` if the caller is
  /// authorized.
  private void read(RequiredAccess required, Reply<?> reply, Consumer<AuthState> answer) {
    reads.whenConfirmed(
        reply,
        () -> {
          AuthState state = access.state();
          access
              .refusal(state, required)
              .ifPresentOrElse(
                  why -> reply.fail(GrpcErrors.statusOf(why)), () -> answer.accept(state));
        });
  }
}
