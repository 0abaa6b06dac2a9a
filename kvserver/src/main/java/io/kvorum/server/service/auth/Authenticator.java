package io.kvorum.server.service.auth;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.PasswordHasher;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.Authenticate;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.WriteExecutor;
import io.kvorum.server.pipeline.WriteExecutor.Outcome;
import io.kvorum.server.transport.net.EventLoops;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Authenticates users by password and issues tokens. May be called from any event loop.
final class Authenticator {
  private static final Logger log = LoggerFactory.getLogger(Authenticator.class);

  private static final Status PASSWORD_TOO_LONG =
      Status.UNKNOWN.withDescription("bcrypt: password length exceeds 72 bytes");
  private static final Status CANNOT_SIGN =
      Status.UNKNOWN.withDescription("auth: token signing attempted with verify-only key");

  private final WriteExecutor writeExecutor;
  private final AccessControl access;
  private final ResponseHeaders headers;
  private final EventLoops loops;
  private final PasswordHasher passwordHasher;
  private final Optional<JwtTokenProvider> jwtProvider;
  private final SecureRandom random = new SecureRandom();

  /// @param jwtProvider the JWT provider; if empty, simple tokens are issued through the log
  Authenticator(
      WriteExecutor writeExecutor,
      AccessControl access,
      ResponseHeaders headers,
      EventLoops loops,
      PasswordHasher passwordHasher,
      Optional<JwtTokenProvider> jwtProvider) {
    this.writeExecutor = writeExecutor;
    this.access = access;
    this.headers = headers;
    this.loops = loops;
    this.passwordHasher = passwordHasher;
    this.jwtProvider = jwtProvider;
  }

  /// Hashes a new password and passes the result to `callback`, on the current call's event loop
  /// and in its context.
  void hash(String password, Reply<?> reply, Consumer<ByteString> callback) {
    if (PasswordHasher.isTooLong(password)) {
      reply.fail(PASSWORD_TOO_LONG);
    } else {
      continueWith(passwordHasher.hash(password, reply::isCancelled), reply, callback);
    }
  }

  private <T> void continueWith(CompletableFuture<T> future, Reply<?> reply, Consumer<T> callback) {
    Executor callExecutor = Context.current().fixedContextExecutor(loops.current());
    var unused =
        future.whenCompleteAsync(
            (result, failure) -> {
              if (failure != null) {
                reply.fail(GrpcErrors.TOO_MANY_REQUESTS);
              } else if (!reply.isCancelled()) {
                callback.accept(result);
              }
            },
            callExecutor);
  }

  /// Responds with a token if the password is correct. This member must already have applied all
  /// auth changes that were committed when the call arrived.
  void authenticate(AuthenticateRequest request, Reply<AuthenticateResponse> reply) {
    AuthState state = access.state();
    if (state.isEnabled()) {
      verify(
          state,
          request.getName(),
          request.getPassword(),
          reply,
          () -> issueToken(request, state, reply));
    } else {
      reply.fail(GrpcErrors.toStatus(AuthError.NOT_ENABLED));
    }
  }

  /// Runs `onVerified` if the password is correct in `state`, and otherwise fails the call.
  void verify(AuthState state, String name, String password, Reply<?> reply, Runnable onVerified) {
    Optional<User> user = state.user(name);
    if (user.isPresent() && user.get().getOptions().getNoPassword()) {
      reply.fail(GrpcErrors.toStatus(AuthError.NO_PASSWORD));
      return;
    }
    continueWith(
        passwordHasher.matches(
            password, user.map(User::getPassword).orElse(ByteString.EMPTY), reply::isCancelled),
        reply,
        matches -> {
          if (matches) {
            onVerified.run();
          } else {
            log.atWarn().addKeyValue("user", name).log("rejected authentication attempt");
            reply.fail(GrpcErrors.toStatus(AuthError.AUTH_FAILED));
          }
        });
  }

  /// Issues a token. If the auth revision has changed since the password was verified, verifies it
  /// again.
  private void issueToken(
      AuthenticateRequest request, AuthState verified, Reply<AuthenticateResponse> reply) {
    long authRevision = verified.revision();
    if (jwtProvider.isEmpty()) {
      issueSimpleToken(request, authRevision, reply);
    } else if (access.state().revision() != authRevision) {
      authenticate(request, reply);
    } else {
      jwtProvider
          .get()
          .issue(
              new Principal.User(request.getName(), authRevision),
              verified.user(request.getName()).orElseThrow().getPassword())
          .ifPresentOrElse(
              token -> reply.send(buildResponse(token, access.currentRevision())),
              () -> reply.fail(CANNOT_SIGN));
    }
  }

  private void issueSimpleToken(
      AuthenticateRequest request, long authRevision, Reply<AuthenticateResponse> reply) {
    String secret = SimpleTokenProvider.newSecret(random);
    Context callContext = Context.current();
    writeExecutor.submitInternal(
        LogCommand.newBuilder()
            .setAuthenticate(
                Authenticate.newBuilder()
                    .setName(request.getName())
                    .setAuthRevision(authRevision)
                    .setSecretHash(SimpleTokenProvider.hashSecret(secret))),
        outcome -> {
          switch (outcome) {
            case Outcome.Completed(ApplyResult.Applied applied) -> {
              String suffix = ((AuthenticateResponse) applied.response()).getToken();
              reply.send(buildResponse(secret + suffix, applied.revision()));
            }
            case Outcome.Completed(ApplyResult.Rejected(Rejection.Auth(var reason)))
                when reason == AuthError.OLD_REVISION -> {
              if (!reply.isCancelled()) {
                callContext.run(() -> authenticate(request, reply));
              }
            }
            case Outcome.Completed(ApplyResult.Rejected(var rejection)) ->
                reply.fail(GrpcErrors.toStatus(rejection));
            case Outcome.Failed(var failure) -> reply.fail(GrpcErrors.toStatus(failure));
          }
        });
  }

  private AuthenticateResponse buildResponse(String token, long revision) {
    return AuthenticateResponse.newBuilder()
        .setHeader(headers.at(revision))
        .setToken(token)
        .build();
  }
}
