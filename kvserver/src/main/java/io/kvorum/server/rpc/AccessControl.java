package io.kvorum.server.rpc;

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
import io.kvorum.replica.auth.Tokens;
import io.kvorum.replica.auth.UserProof;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Requester;
import io.kvorum.server.admission.CallAccount;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Authenticates and authorizes calls (decision 28). Services can reach the keyspace only through
/// this class, and must declare what they intend to read.
///
/// Methods that refer to the current call must run in its gRPC context. Thread-safe.
public final class AccessControl {
  /// The budget for a read on an event loop: about 20 µs of work and no disk I/O.
  public static final ReadLimit INLINE = new ReadLimit(ReadLimit.Tier.MEMORY, 20, 64 << 10, 64);

  private static final Optional<Requester> NOBODY = Optional.of(Requester.NOBODY);

  private final MvccStore store;
  private final Tokens tokens;
  private final boolean acceptsCertificates;
  private final ConfirmedReads confirmed;

  /// @param acceptsCertificates whether a client certificate's CN is used as the user name

  public AccessControl(
      MvccStore store, Tokens tokens, boolean acceptsCertificates, ConfirmedReads confirmed) {
    this.store = store;
    this.tokens = tokens;
    this.acceptsCertificates = acceptsCertificates;
    this.confirmed = confirmed;
  }

  /// Returns the auth state currently visible to readers.
  public AuthState state() {
    return store.auth(AuthState::of);
  }

  /// Returns whether auth is enabled.
  public boolean isOn() {
    return state().isEnabled();
  }

  /// Returns the store's current revision.
  public long head() {
    return store.head();
  }

  /// Returns the principal of the current call, or empty if its token is invalid.
  Optional<Requester> requester() {
    AuthState state = state();
    return state.isEnabled() ? requester(Caller.ofCurrentCall(), state) : NOBODY;
  }

  /// Attributes the current call to the owner of its token, if the token is valid.
  void identify(CallAccount account) {
    Optional<String> token = Caller.ofCurrentCall().token();
    if (token.isPresent()) {
      account.authenticate(
          token.get(),
          () -> tokens.owner(token.get(), state().revision()).map(Requester.User::name));
    }
  }

  /// Resolves a caller's principal against `state`. Returns empty if the token is invalid.
  Optional<Requester> requester(Caller caller, AuthState state) {
    if (!state.isEnabled()) {
      return NOBODY;
    }
    Optional<Requester> known = caller.proof().flatMap(shown -> shown.userIn(state));
    if (known.isPresent()) {
      return known;
    }
    if (caller.token().isPresent()) {
      return tokens.owner(caller.token().get(), state.revision()).map(Requester.class::cast);
    }
    return caller
        .commonName()
        .filter(ignored -> acceptsCertificates)
        .<Requester>map(name -> new Requester.User(name, state.revision()))
        .or(() -> NOBODY);
  }

  /// Returns a context for requests made much later on behalf of the current call, such as while
  /// its client waits for a lock. Credentials are verified only now (see [UserProof]). The context
  /// outlives the call.
  public Context lastingContext() {
    return lasting(Caller.ofCurrentCall()).context().fork();
  }

  /// Returns the caller for a long-lived call, whose credentials are verified only now.
  Caller lasting(Caller caller) {
    AuthState state = state();
    return requester(caller, state).orElse(Requester.NOBODY) instanceof Requester.User user
        ? caller.remembering(UserProof.of(user, state))
        : caller;
  }

  /// Returns whether this member must apply more entries before it can resolve the caller's token.
  /// This can happen even while auth still appears disabled locally.
  boolean mustWaitFor(Caller caller) {
    return caller.token().isPresent()
        && tokens.mayFollow(caller.token().get(), store.appliedIndex());
  }

  boolean hasJustIssuedToken(Caller caller) {
    return caller.token().filter(tokens::isJustIssued).isPresent();
  }

  /// Authorizes the current call. Returns the reason for denial, or empty if access is allowed.
  public Optional<AuthRefusal> refusal(RequiredAccess access) {
    return refusal(Caller.ofCurrentCall(), access);
  }

  /// Authorizes a caller. Returns the reason for denial, or empty if access is allowed.
  Optional<AuthRefusal> refusal(Caller caller, RequiredAccess access) {
    if (!isOn()) {
      return Optional.empty();
    }
    try (ReadTxn newest = store.read()) {
      return refusal(caller, newest, access);
    }
  }

  private Optional<AuthRefusal> refusal(Caller caller, ReadTxn pinned, RequiredAccess access) {
    return refusal(
        caller,
        pinned.auth(AuthState::of),
        access,
        (lease, condition) -> pinned.allAttached(lease.value(), condition));
  }

  /// Like [#refusal(RequiredAccess)], for a request that does not involve leases.
  public Optional<AuthRefusal> refusal(AuthState state, RequiredAccess access) {
    return refusal(Caller.ofCurrentCall(), state, access, (lease, condition) -> false);
  }

  /// Like [#refusal(RequiredAccess)], against an already pinned state.
  public Optional<AuthRefusal> refusal(ReadTxn pinned, RequiredAccess access) {
    return refusal(Caller.ofCurrentCall(), pinned, access);
  }

  private Optional<AuthRefusal> refusal(
      Caller caller, AuthState state, RequiredAccess access, LeasedKeys leased) {
    return requester(caller, state)
        .map(requester -> state.refusal(requester, access, leased))
        .orElse(Optional.of(AuthRefusal.INVALID_TOKEN));
  }

  /// Runs `then` once this member has applied all auth changes committed before this call. Data
  /// obtained from another member must not be authorized against stale permissions.
  public void whenCurrent(Runnable then, Consumer<Status> failure) {
    confirmed.whenConfirmed(then, failure);
  }

  /// Authorizes the current call for the keys attached to leases, then continues on `loop` in the
  /// call's context. If there are more than a few keys, the check runs on `threads`.
  public void authorizeLeases(
      RequiredAccess.Leases access,
      Executor threads,
      Executor loop,
      Runnable allowed,
      Consumer<Status> refused) {
    Consumer<Optional<AuthRefusal>> proceed =
        refusal ->
            refusal.ifPresentOrElse(why -> refused.accept(GrpcErrors.statusOf(why)), allowed);
    Optional<AuthRefusal> refusal = Optional.empty();
    if (isOn()) {
      try (ReadTxn newest = store.read()) {
        newest.limitTo(INLINE);
        refusal = refusal(newest, access);
      } catch (ReadLimit.Exceeded e) {
        authorizeOn(threads, access, Context.current().fixedContextExecutor(loop), proceed);
        return;
      }
    }
    proceed.accept(refusal);
  }

  private void authorizeOn(
      Executor threads,
      RequiredAccess access,
      Executor loop,
      Consumer<Optional<AuthRefusal>> proceed) {
    threads.execute(
        () -> {
          if (!CallAccount.current().hasEnded()) {
            Optional<AuthRefusal> refusal = refusal(access);
            loop.execute(() -> proceed.accept(refusal));
          }
        });
  }

  /// Returns whether the ranges currently contain only a few keys in total, all of them in memory.
  /// Cheap enough for an event loop, and reveals nothing to the client.
  public boolean areShort(List<KeyRange> ranges) {
    try (ReadTxn newest = store.read()) {
      newest.limitTo(INLINE);
      ranges.forEach(range -> newest.range(RangeQuery.all(range), 0));
      return true;
    } catch (ReadLimit.Exceeded e) {
      return false;
    }
  }

  /// Pins the latest store state for the current call's range or transaction. The caller must close
  /// it.
  ///
  /// @throws io.grpc.StatusRuntimeException if the auth state in that same view denies the read
  public ReadTxn pin(MessageLite request) {
    ReadTxn pinned = store.read();
    if (!pinned.auth(AuthState::of).isEnabled()) {
      return pinned;
    }
    Optional<AuthRefusal> refusal;
    try {
      refusal = refusal(Caller.ofCurrentCall(), pinned, RequiredAccess.ofRead(request));
    } catch (RuntimeException e) {
      pinned.close();
      throw e;
    }
    if (refusal.isPresent()) {
      pinned.close();
      throw GrpcErrors.statusOf(refusal.get()).asRuntimeException();
    }
    return pinned;
  }

  /// Pins the latest store state for a read that is authorized separately, either by the applier or
  /// with [#refusal(ReadTxn, RequiredAccess)].
  public ReadTxn pinForAnswer() {
    return store.read();
  }
}
