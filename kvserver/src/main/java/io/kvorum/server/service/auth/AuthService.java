package io.kvorum.server.service.auth;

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
import io.kvorum.replica.auth.PasswordHasher;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.TokenProvider;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.config.TokenKind;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ReadIndexBarrier;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.WriteExecutor;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// Serves etcd's Auth API: users, roles and permissions (spec/api.md §3.7). Changes are proposed
/// through [WriteExecutor]. Only password hashes are written to the log, never plaintext passwords.
public final class AuthService extends AuthGrpc.AuthImplBase {
  /// The permission reported for the `root` role.
  private static final Permission ROOT_PERMISSION =
      Permission.newBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .build();

  private final WriteExecutor writeExecutor;
  private final ReadIndexBarrier readBarrier;
  private final ResponseHeaders headers;
  private final AccessControl access;
  private final Authenticator authenticator;
  private final long maxHeapBytes = HeapLimits.forCurrentJvm().maxAuthBytes();

  /// @param tokens the result of [#tokenProvider]
  public AuthService(ServiceContext context, TokenProvider tokens, int bcryptCost) {
    this.writeExecutor = context.writes();
    this.readBarrier = context.reads();
    this.headers = context.headers();
    this.access = context.access();
    this.authenticator =
        new Authenticator(
            writeExecutor,
            access,
            headers,
            context.loops(),
            new PasswordHasher(context.pools().passwords(), bcryptCost),
            tokens instanceof JwtTokenProvider jwt ? Optional.of(jwt) : Optional.empty());
  }

  /// Returns the provider for the configured kind of token.
  ///
  /// @param simpleTokens the replicated tokens, which are used unless `kind` selects JWTs
  /// @throws IOException if the signing keys are unusable
  public static TokenProvider tokenProvider(TokenKind kind, TokenProvider simpleTokens)
      throws IOException {
    return kind instanceof TokenKind.Jwt jwt
        ? JwtTokenProvider.create(jwt, () -> Instant.now().getEpochSecond())
        : simpleTokens;
  }

  /// Checks a password as `Authenticate` does, but against this member's auth state, which can be
  /// stale. Fails the call, or runs `onVerified` on the call's event loop.
  public void verifyPassword(String name, String password, Reply<?> reply, Runnable onVerified) {
    authenticator.verify(access.state(), name, password, reply, onVerified);
  }

  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
    Reply<AuthenticateResponse> reply = Reply.to(observer);
    readBarrier.runLinearizable(reply, () -> authenticator.authenticate(request, reply));
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> observer) {
    Reply<AuthUserAddResponse> reply = Reply.to(observer);
    AuthUserAddRequest.Builder sanitized =
        request.toBuilder().clearPassword().clearHashedPassword();
    hashPassword(
        request.getOptions().getNoPassword()
            ? Optional.empty()
            : Optional.of(request.getPassword()),
        reply,
        hash ->
            proposeChange(
                change -> change.setUserAdd(sanitized.setHashedPassword(hash)),
                reply,
                header -> AuthUserAddResponse.newBuilder().setHeader(header).build()));
  }

  /// Setting an empty password disables password authentication for the user.
  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request,
      StreamObserver<AuthUserChangePasswordResponse> observer) {
    Reply<AuthUserChangePasswordResponse> reply = Reply.to(observer);
    AuthUserChangePasswordRequest.Builder sanitized =
        request.toBuilder().clearPassword().clearHashedPassword();
    hashPassword(
        Optional.of(request.getPassword()).filter(password -> !password.isEmpty()),
        reply,
        hash ->
            proposeChange(
                change -> change.setUserChangePassword(sanitized.setHashedPassword(hash)),
                reply,
                header -> AuthUserChangePasswordResponse.newBuilder().setHeader(header).build()));
  }

  /// Passes the Base64-encoded hash of the password to `callback`, or an empty string if there is
  /// no password. Hashing is expensive, so the caller is also authorized beforehand.
  private void hashPassword(Optional<String> password, Reply<?> reply, Consumer<String> callback) {
    if (password.isEmpty()) {
      callback.accept("");
      return;
    }
    read(
        RequiredAccess.ROOT,
        reply,
        ignored ->
            authenticator.hash(
                password.get(),
                reply,
                hash -> callback.accept(Base64.getEncoder().encodeToString(hash.toByteArray()))));
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> observer) {
    proposeChange(
        change -> change.setEnable(request),
        Reply.to(observer),
        header -> AuthEnableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void authDisable(
      AuthDisableRequest request, StreamObserver<AuthDisableResponse> observer) {
    proposeChange(
        change -> change.setDisable(request),
        Reply.to(observer),
        header -> AuthDisableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> observer) {
    proposeChange(
        change -> change.setUserDelete(request),
        Reply.to(observer),
        header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> observer) {
    proposeChange(
        change -> change.setUserGrantRole(request),
        Reply.to(observer),
        header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> observer) {
    proposeChange(
        change -> change.setUserRevokeRole(request),
        Reply.to(observer),
        header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> observer) {
    proposeChange(
        change -> change.setRoleAdd(request),
        Reply.to(observer),
        header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> observer) {
    proposeChange(
        change -> change.setRoleDelete(request),
        Reply.to(observer),
        header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request,
      StreamObserver<AuthRoleGrantPermissionResponse> observer) {
    proposeChange(
        change -> change.setRoleGrantPermission(request),
        Reply.to(observer),
        header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> observer) {
    proposeChange(
        change -> change.setRoleRevokePermission(request),
        Reply.to(observer),
        header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build());
  }

  private <RespT> void proposeChange(
      UnaryOperator<AuthChange.Builder> change,
      Reply<RespT> reply,
      Function<ResponseHeader, RespT> response) {
    writeExecutor.propose(
        LogCommand.newBuilder()
            .setAuthChange(change.apply(AuthChange.newBuilder().setMaxHeapBytes(maxHeapBytes))),
        reply,
        (applied, header) -> response.apply(header));
  }

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> observer) {
    Reply<AuthStatusResponse> reply = Reply.to(observer);
    read(
        RequiredAccess.NONE,
        reply,
        state ->
            reply.send(
                AuthStatusResponse.newBuilder()
                    .setHeader(currentHeader())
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
              AuthUserListResponse.newBuilder().setHeader(currentHeader());
          state.users().forEach(user -> response.addUsersBytes(user.getName()));
          reply.send(response.build());
        });
  }

  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> observer) {
    Reply<AuthUserGetResponse> reply = Reply.to(observer);
    read(
        new RequiredAccess.ReadUser(request.getName()),
        reply,
        state ->
            state
                .user(request.getName())
                .map(User::getRolesList)
                .ifPresentOrElse(
                    roles ->
                        reply.send(
                            AuthUserGetResponse.newBuilder()
                                .setHeader(currentHeader())
                                .addAllRoles(roles)
                                .build()),
                    () -> reply.fail(GrpcErrors.toStatus(AuthError.USER_NOT_FOUND))));
  }

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> observer) {
    Reply<AuthRoleListResponse> reply = Reply.to(observer);
    read(
        RequiredAccess.ROOT,
        reply,
        state -> {
          AuthRoleListResponse.Builder response =
              AuthRoleListResponse.newBuilder().setHeader(currentHeader());
          state.roles().forEach(role -> response.addRolesBytes(role.getName()));
          reply.send(response.build());
        });
  }

  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> observer) {
    Reply<AuthRoleGetResponse> reply = Reply.to(observer);
    boolean isRoot = request.getRole().equals(AuthState.ROOT);
    read(
        new RequiredAccess.ReadRole(request.getRole()),
        reply,
        state ->
            state
                .role(request.getRole())
                .map(role -> isRoot ? List.of(ROOT_PERMISSION) : role.getKeyPermissionList())
                .ifPresentOrElse(
                    permissions ->
                        reply.send(
                            AuthRoleGetResponse.newBuilder()
                                .setHeader(currentHeader())
                                .addAllPerm(permissions)
                                .build()),
                    () -> reply.fail(GrpcErrors.toStatus(AuthError.ROLE_NOT_FOUND))));
  }

  private ResponseHeader currentHeader() {
    return headers.at(access.currentRevision());
  }

  /// Performs a linearizable read of the auth state and passes it to `action` if the caller is
  /// authorized.
  private void read(RequiredAccess requiredAccess, Reply<?> reply, Consumer<AuthState> action) {
    readBarrier.runLinearizable(
        reply,
        () -> {
          AuthState state = access.state();
          access
              .authorize(state, requiredAccess)
              .ifPresentOrElse(
                  reason -> reply.fail(GrpcErrors.toStatus(reason)), () -> action.accept(state));
        });
  }
}
