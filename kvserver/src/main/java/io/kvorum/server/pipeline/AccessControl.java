package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.AuthState.LeasedKeys;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.TokenProvider;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Principal;
import io.kvorum.server.admission.CallAccount;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Authenticates and authorizes calls (decision 14). Services can reach the keyspace only through
/// this class, and must declare what they intend to read.
///
/// Methods that refer to the current call must run in its gRPC context. Thread-safe.
public final class AccessControl {
  /// The limit for a read on an event loop: 20 rows, 64 KiB, and no disk I/O. A read that exceeds
  /// it is repeated in a thread pool. A much higher limit would delay the loop's other connections,
  /// and a much lower one would make ordinary point reads pay for the handoff.
  public static final ReadLimit INLINE_READ_LIMIT =
      new ReadLimit(ReadLimit.Tier.MEMORY, 20, 64 << 10, 64);

  private static final Optional<Principal> ANONYMOUS = Optional.of(Principal.ANONYMOUS);

  private final MvccStore store;
  private final TokenProvider tokenProvider;
  private final boolean clientCertAuth;
  private final ReadIndexBarrier linearizableReads;

  /// @param clientCertAuth whether a client certificate's CN is used as the user name

  public AccessControl(
      MvccStore store,
      TokenProvider tokenProvider,
      boolean clientCertAuth,
      ReadIndexBarrier linearizableReads) {
    this.store = store;
    this.tokenProvider = tokenProvider;
    this.clientCertAuth = clientCertAuth;
    this.linearizableReads = linearizableReads;
  }

  /// Returns the auth state currently visible to readers.
  public AuthState state() {
    return store.auth(AuthState::of);
  }

  /// Returns whether auth is enabled.
  public boolean isEnabled() {
    return state().isEnabled();
  }

  /// Returns the store's current revision.
  public long currentRevision() {
    return store.currentRevision();
  }

  /// Returns the principal of the current call, or empty if its token is refused.
  Optional<Principal> principal() {
    AuthState state = state();
    return state.isEnabled() ? principal(ClientCredentials.current(), state) : ANONYMOUS;
  }

  /// Returns the user that a token stands for in `state`. Every token of every call is resolved
  /// here, so no method can accept one that another refuses.
  ///
  /// A token must not outlive the password that it was issued for. The log ends a simple token when
  /// that changes. A JWT is stored nowhere, so it has to show for itself that it is still good:
  /// either no user or role has changed since it was issued, or it names the user's current
  /// password. Requiring the first alone would fail every script that authenticates once and then
  /// makes two changes, because each of them raises the auth revision.
  private Optional<Principal.User> resolve(String token, AuthState state) {
    return tokenProvider
        .resolve(token, state.revision())
        .filter(user ->
            user.authRevision() >= state.revision()
                || state
                    .user(user.name())
                    .filter(stored -> tokenProvider.isIssuedFor(token, stored.getPassword()))
                    .isPresent());
  }

  /// Returns the error for a caller that has no
  /// [principal][#principal(ClientCredentials,AuthState)].
  AuthError tokenError(ClientCredentials clientCredentials) {
    boolean isGenuine =
        clientCredentials
            .token()
            .flatMap(token -> tokenProvider.resolve(token, state().revision()))
            .isPresent();
    return isGenuine ? AuthError.OLD_REVISION : AuthError.INVALID_TOKEN;
  }

  /// Attributes the current call to the owner of its token, if the token is valid.
  void attributeToUser(CallAccount account) {
    Optional<String> token = ClientCredentials.current().token();
    if (token.isPresent()) {
      account.authenticate(
          token.get(), () -> resolve(token.get(), state()).map(Principal.User::name));
    }
  }

  /// Resolves a caller's principal against `state`. Returns empty if the token is refused.
  Optional<Principal> principal(ClientCredentials clientCredentials, AuthState state) {
    if (!state.isEnabled()) {
      return ANONYMOUS;
    }
    Optional<Principal> cachedPrincipal =
        clientCredentials.authenticatedUser().flatMap(user -> user.resolve(state));
    if (cachedPrincipal.isPresent()) {
      return cachedPrincipal;
    }
    if (clientCredentials.token().isPresent()) {
      return resolve(clientCredentials.token().get(), state).map(Principal.class::cast);
    }
    return clientCredentials
        .commonName()
        .filter(ignored -> clientCertAuth)
        .<Principal>map(name -> new Principal.User(name, state.revision()))
        .or(() -> ANONYMOUS);
  }

  /// Returns a context for requests made much later on behalf of the current call, such as while
  /// its client waits for a lock. Credentials are verified only once, when this method is called
  /// (see [AuthenticatedUser]). The context outlives the call.
  public Context longLivedContext() {
    return longLivedCredentials(ClientCredentials.current()).context().fork();
  }

  /// Returns the credentials for a long-lived call, which are verified only once, when this method
  /// is called.
  ClientCredentials longLivedCredentials(ClientCredentials clientCredentials) {
    AuthState state = state();
    return principal(clientCredentials, state).orElse(Principal.ANONYMOUS)
            instanceof Principal.User user
        ? clientCredentials.withAuthenticatedUser(AuthenticatedUser.of(user, state))
        : clientCredentials;
  }

  /// Returns whether this member must apply more entries before it can resolve the caller's token.
  /// This can happen even while auth still appears disabled locally.
  boolean requiresCatchUp(ClientCredentials clientCredentials) {
    return clientCredentials.token().isPresent()
        && tokenProvider.mayBecomeValid(clientCredentials.token().get(), store.appliedIndex());
  }

  boolean hasRecentlyIssuedToken(ClientCredentials clientCredentials) {
    return clientCredentials.token().filter(tokenProvider::isRecentlyIssued).isPresent();
  }

  /// Authorizes the current call. Returns the reason for denial, or empty if access is allowed.
  public Optional<AuthError> authorize(RequiredAccess access) {
    return authorize(ClientCredentials.current(), access);
  }

  /// Authorizes a caller. Returns the reason for denial, or empty if access is allowed.
  Optional<AuthError> authorize(ClientCredentials clientCredentials, RequiredAccess access) {
    if (!isEnabled()) {
      return Optional.empty();
    }
    try (ReadTxn readTxn = store.read()) {
      return authorize(clientCredentials, readTxn, access);
    }
  }

  private Optional<AuthError> authorize(
      ClientCredentials clientCredentials, ReadTxn txn, RequiredAccess access) {
    return authorize(
        clientCredentials,
        txn.auth(AuthState::of),
        access,
        (lease, condition) -> txn.allAttachedKeysMatch(lease.value(), condition));
  }

  /// Like [#authorize(RequiredAccess)], for a request that does not involve leases.
  public Optional<AuthError> authorize(AuthState state, RequiredAccess access) {
    return authorize(ClientCredentials.current(), state, access, (lease, condition) -> false);
  }

  /// Like [#authorize(RequiredAccess)], against an already pinned state.
  public Optional<AuthError> authorize(ReadTxn txn, RequiredAccess access) {
    return authorize(ClientCredentials.current(), txn, access);
  }

  private Optional<AuthError> authorize(
      ClientCredentials clientCredentials,
      AuthState state,
      RequiredAccess access,
      LeasedKeys leasedKeys) {
    return principal(clientCredentials, state)
        .map(principal -> state.authorize(principal, access, leasedKeys))
        .orElseGet(() -> Optional.of(tokenError(clientCredentials)));
  }

  /// Runs `action` once this member has applied everything committed before this call, including
  /// changes of permissions.
  public void runWhenCaughtUp(Runnable action, Consumer<Status> onFailure) {
    linearizableReads.runLinearizable(action, onFailure);
  }

  /// Authorizes the current call for the keys attached to leases, then continues on `loop` in the
  /// call's context. If there are more than a few keys, the check runs on `executor`.
  public void authorizeLeases(
      RequiredAccess.Leases access,
      Executor executor,
      Executor loop,
      Runnable onAllowed,
      Consumer<Status> onDenied) {
    Consumer<Optional<AuthError>> onResult =
        rejection ->
            rejection.ifPresentOrElse(
                reason -> {
                  AuditedCall.current().ifPresent(call -> call.recordDenial(access, reason));
                  onDenied.accept(GrpcErrors.toStatus(reason));
                },
                onAllowed);
    Optional<AuthError> rejection = Optional.empty();
    if (isEnabled()) {
      try (ReadTxn readTxn = store.read()) {
        readTxn.setLimit(INLINE_READ_LIMIT);
        rejection = authorize(readTxn, access);
      } catch (ReadLimit.ExceededException e) {
        authorizeOn(executor, access, Context.current().fixedContextExecutor(loop), onResult);
        return;
      }
    }
    onResult.accept(rejection);
  }

  private void authorizeOn(
      Executor executor,
      RequiredAccess access,
      Executor loop,
      Consumer<Optional<AuthError>> onResult) {
    executor.execute(() -> {
      if (!CallAccount.current().isFinished()) {
        Optional<AuthError> rejection = authorize(access);
        loop.execute(() -> onResult.accept(rejection));
      }
    });
  }

  /// Returns whether the queries currently read only a few keys in total, all of them in memory.
  /// Cheap enough for an event loop, and reveals nothing to the client.
  public boolean canReadInline(List<RangeQuery> queries) {
    try (ReadTxn readTxn = store.read()) {
      readTxn.setLimit(INLINE_READ_LIMIT);
      queries.forEach(query -> readTxn.range(query, 0));
      return true;
    } catch (ReadLimit.ExceededException e) {
      return false;
    }
  }

  /// Returns the size of a key's current value, or 0 if there is none. Can block on the disk. The
  /// result must not be sent to the client.
  int valueSize(ByteString key) {
    try (ReadTxn readTxn = store.read()) {
      return readTxn.valueSize(key);
    }
  }

  /// Pins the latest store state for the current call's range or transaction. The caller must close
  /// it.
  ///
  /// @throws io.grpc.StatusRuntimeException if the auth state in that same view denies the read, or
  ///   if keys are missing because this member is a standby that is copying its source
  public ReadTxn pin(MessageLite request) {
    ReadTxn txn = store.read();
    if (txn.isRebasing()) {
      txn.close();
      throw GrpcErrors.REBASING.asRuntimeException();
    }
    if (!txn.auth(AuthState::of).isEnabled()) {
      return txn;
    }
    Optional<AuthError> rejection;
    try {
      rejection = authorize(ClientCredentials.current(), txn, RequiredAccess.forRead(request));
    } catch (RuntimeException e) {
      txn.close();
      throw e;
    }
    if (rejection.isPresent()) {
      txn.close();
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
    return txn;
  }

  /// Returns the parts of a non-empty range that the current call may read in a pinned state, in
  /// key order.
  ///
  /// @throws io.grpc.StatusRuntimeException if the caller is not authenticated or may read no part
  public List<KeyRange> readableParts(ReadTxn txn, KeyRange range) {
    AuthState state = txn.auth(AuthState::of);
    List<KeyRange> parts =
        principal(ClientCredentials.current(), state)
            .map(principal -> state.readableParts(principal, range))
            .orElse(List.of());
    Optional<AuthError> rejection =
        authorize(txn, RequiredAccess.forRange(parts.isEmpty() ? range : parts.getFirst()));
    if (rejection.isPresent()) {
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
    return parts;
  }

  /// Pins the latest store state for a read that is authorized separately, either by the applier or
  /// with [#authorize(ReadTxn, RequiredAccess)].
  public ReadTxn pinUnchecked() {
    return store.read();
  }

  /// Like [#pinUnchecked], for a call that can read history. Only the root role gets the undo
  /// window: a permission that is granted today must not reveal what was compacted before.
  public ReadTxn pinHistory() {
    ReadTxn txn = store.read();
    if (authorize(txn, RequiredAccess.ROOT).isPresent()) {
      txn.hideUndoWindow();
    }
    return txn;
  }
}
