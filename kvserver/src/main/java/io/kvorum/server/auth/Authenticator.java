package io.kvorum.server.auth;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.Passwords;
import io.kvorum.replica.auth.SimpleTokens;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.Login;
import io.kvorum.server.net.EventLoops;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import io.kvorum.server.rpc.ResponseHeaders;
import io.kvorum.server.rpc.Writes;
import io.kvorum.server.rpc.Writes.Outcome;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Authenticates users by password and issues tokens. Can be called from any event loop.
final class Authenticator {
  private static final Logger log = LoggerFactory.getLogger(Authenticator.class);

  private static final Status PASSWORD_TOO_LONG =
      Status.UNKNOWN.withDescription("bcrypt: password length exceeds 72 bytes");
  private static final Status CANNOT_SIGN =
      Status.UNKNOWN.withDescription("auth: token signing attempted with verify-only key");

  private final Writes writes;
  private final AccessControl access;
  private final ResponseHeaders headers;
  private final EventLoops loops;
  private final Passwords passwords;
  private final Optional<SignedTokens> signed;
  private final SecureRandom random = new SecureRandom();

  /// @param signed the JWT provider; if empty, simple tokens are issued through the log
  Authenticator(
      Writes writes,
      AccessControl access,
      ResponseHeaders headers,
      EventLoops loops,
      Passwords passwords,
      Optional<SignedTokens> signed) {
    this.writes = writes;
    this.access = access;
    this.headers = headers;
    this.loops = loops;
    this.passwords = passwords;
    this.signed = signed;
  }

  /// Hashes a new password and passes the result to `then`, on the current call's event loop and in
  /// its context.
  void hash(String password, Reply<?> reply, Consumer<ByteString> then) {
    if (Passwords.isTooLong(password)) {
      reply.fail(PASSWORD_TOO_LONG);
    } else {
      continueWith(passwords.hash(password, reply::isCancelled), reply, then);
    }
  }

  private <T> void continueWith(CompletableFuture<T> future, Reply<?> reply, Consumer<T> then) {
    Executor ofCall = Context.current().fixedContextExecutor(loops.current());
    var unused =
        future.whenCompleteAsync(
            (result, failure) -> {
              if (failure != null) {
                reply.fail(GrpcErrors.TOO_MANY_REQUESTS);
              } else if (!reply.isCancelled()) {
                then.accept(result);
              }
            },
            ofCall);
  }

  /// Responds with a token if the password is correct. This member must already have applied all
  /// auth changes that were committed when the call arrived.
  void logIn(AuthenticateRequest request, Reply<AuthenticateResponse> reply) {
    AuthState state = access.state();
    Optional<User> user = state.user(request.getName());
    if (!state.isEnabled()) {
      reply.fail(GrpcErrors.statusOf(AuthRefusal.NOT_ENABLED));
    } else if (user.isPresent() && user.get().getOptions().getNoPassword()) {
      reply.fail(GrpcErrors.statusOf(AuthRefusal.NO_PASSWORD));
    } else {
      continueWith(
          passwords.matches(
              request.getPassword(),
              user.map(User::getPassword).orElse(ByteString.EMPTY),
              reply::isCancelled),
          reply,
          isRight -> {
            if (isRight) {
              issue(request, state.revision(), reply);
            } else {
              log.atWarn()
                  .addKeyValue("user", request.getName())
                  .log("rejected authentication attempt");
              reply.fail(GrpcErrors.statusOf(AuthRefusal.LOGIN_FAILED));
            }
          });
    }
  }

  /// Issues a token. If the auth revision has changed since the password was verified, verifies it
  /// again.
  private void issue(
      AuthenticateRequest request, long authRevision, Reply<AuthenticateResponse> reply) {
    if (signed.isEmpty()) {
      issueThroughLog(request, authRevision, reply);
    } else if (access.state().revision() != authRevision) {
      logIn(request, reply);
    } else {
      signed
          .get()
          .issue(new Requester.User(request.getName(), authRevision))
          .ifPresentOrElse(
              token -> reply.send(response(token, access.head())), () -> reply.fail(CANNOT_SIGN));
    }
  }

  private void issueThroughLog(
      AuthenticateRequest request, long authRevision, Reply<AuthenticateResponse> reply) {
    String secret = SimpleTokens.newSecret(random);
    Context call = Context.current();
    writes.submitForMember(
        LogCommand.newBuilder()
            .setLogin(
                Login.newBuilder()
                    .setName(request.getName())
                    .setAuthRevision(authRevision)
                    .setSecretHash(SimpleTokens.hashOf(secret))),
        outcome -> {
          switch (outcome) {
            case Outcome.Known(ApplyResult.Applied applied) -> {
              String rest = ((AuthenticateResponse) applied.response()).getToken();
              reply.send(response(secret + rest, applied.revision()));
            }
            case Outcome.Known(ApplyResult.Rejected(Rejection.Auth(var why)))
                when why == AuthRefusal.OLD_REVISION -> {
              if (!reply.isCancelled()) {
                call.run(() -> logIn(request, reply));
              }
            }
            case Outcome.Known(ApplyResult.Rejected(var rejection)) ->
                reply.fail(GrpcErrors.statusOf(rejection));
            case Outcome.Unanswered(var failure) -> reply.fail(GrpcErrors.statusOf(failure));
          }
        });
  }

  private AuthenticateResponse response(String token, long revision) {
    return AuthenticateResponse.newBuilder()
        .setHeader(headers.at(revision))
        .setToken(token)
        .build();
  }
}
