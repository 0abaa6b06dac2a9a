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

/// Finds out who makes a call, and whether he may do what he asks for (decision 28). The services
/// reach the keys only through this class: whoever wants to read a state has to say what.
///
/// Methods that concern the current call must run in its gRPC context. Safe for any thread.
public final class AccessControl {
  /// What a read may do on an event loop: about 20 µs of work, and no disk I/O.
  public static final ReadLimit INLINE = new ReadLimit(ReadLimit.Tier.MEMORY, 20, 64 << 10, 64);

  private static final Optional<Requester> NOBODY = Optional.of(Requester.NOBODY);

  private final MvccStore store;
  private final Tokens tokens;
  private final boolean acceptsCertificates;
  private final ConfirmedReads confirmed;

  /// @param acceptsCertificates whether the common name of a client's certificate is its user name

  public AccessControl(
      MvccStore store, Tokens tokens, boolean acceptsCertificates, ConfirmedReads confirmed) {
    this.store = store;
    this.tokens = tokens;
    this.acceptsCertificates = acceptsCertificates;
    this.confirmed = confirmed;
  }

  /// The users and roles that readers see now.
  public AuthState state() {
    return store.auth(AuthState::of);
  }

  /// Whether requests need permission at all.
  public boolean isOn() {
    return state().isEnabled();
  }

  /// The newest revision of the store.
  public long head() {
    return store.head();
  }

  /// Returns who makes the current call. Empty if the call has a token that is not valid.
  Optional<Requester> requester() {
    AuthState state = state();
    return state.isEnabled() ? requester(Caller.ofCurrentCall(), state) : NOBODY;
  }

  /// Attributes the current call to the user who owns its token, if it has a valid one.
  void identify(CallAccount account) {
    Optional<String> token = Caller.ofCurrentCall().token();
    if (token.isPresent()) {
      account.authenticate(
          token.get(),
          () -> tokens.owner(token.get(), state().revision()).map(Requester.User::name));
    }
  }

  /// Returns who a caller is, for the users and roles in `state`. Empty if his token is not valid.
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

  /// Returns the context for requests that are made much later in the name of the current call, as
  /// when its client waits for a lock. The client has to show only now who it is ([UserProof]). The
  /// context does not end with the call.
  public Context lastingContext() {
    return lasting(Caller.ofCurrentCall()).context().fork();
  }

  /// Returns the caller of a call that lasts. He has to show only now who he is.
  Caller lasting(Caller caller) {
    AuthState state = state();
    return requester(caller, state).orElse(Requester.NOBODY) instanceof Requester.User user
        ? caller.remembering(UserProof.of(user, state))
        : caller;
  }

  /// Whether this member has to apply more entries before it can tell whose token a caller has.
  /// There may be such a token although access control is still off here.
  boolean mustWaitFor(Caller caller) {
    return caller.token().isPresent()
        && tokens.mayFollow(caller.token().get(), store.appliedIndex());
  }

  boolean hasJustIssuedToken(Caller caller) {
    return caller.token().filter(tokens::isJustIssued).isPresent();
  }

  /// Returns why the current call may not do something, or nothing if it may.
  public Optional<AuthRefusal> refusal(RequiredAccess access) {
    return refusal(Caller.ofCurrentCall(), access);
  }

  /// Returns why a caller may not do something, or nothing if he may.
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

  /// Like [#refusal(RequiredAccess)], for a request that does not concern leases.
  public Optional<AuthRefusal> refusal(AuthState state, RequiredAccess access) {
    return refusal(Caller.ofCurrentCall(), state, access, (lease, condition) -> false);
  }

  /// Like [#refusal(RequiredAccess)], for a state that the caller has pinned.
  public Optional<AuthRefusal> refusal(ReadTxn pinned, RequiredAccess access) {
    return refusal(Caller.ofCurrentCall(), pinned, access);
  }

  private Optional<AuthRefusal> refusal(
      Caller caller, AuthState state, RequiredAccess access, LeasedKeys leased) {
    return requester(caller, state)
        .map(requester -> state.refusal(requester, access, leased))
        .orElse(Optional.of(AuthRefusal.INVALID_TOKEN));
  }

  /// Continues when this member has the users and roles that were in force when this method was
  /// called. What another member has told must not be shown with older ones.
  public void whenCurrent(Runnable then, Consumer<Status> failure) {
    confirmed.whenConfirmed(then, failure);
  }

  /// Authorizes the current call for the keys of leases, and continues on `loop`, in the context of
  /// the call. If there are more than a few keys, they are examined on `threads`.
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

  /// Whether the ranges together hold only a few keys now, and those are in memory. It is cheap
  /// enough for an event loop, and reveals nothing to the caller.
  public boolean areShort(List<KeyRange> ranges) {
    try (ReadTxn newest = store.read()) {
      newest.limitTo(INLINE);
      ranges.forEach(range -> newest.range(RangeQuery.all(range), 0));
      return true;
    } catch (ReadLimit.Exceeded e) {
      return false;
    }
  }

  /// Pins the newest state of the store for a range or a transaction of the current call. The
  /// caller closes it.
  ///
  /// @throws io.grpc.StatusRuntimeException if the call may not read that, according to the users
  ///   and roles of the same state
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

  /// Pins the newest state of the store for a read that is authorized separately: by the applier,
  /// or with [#refusal(ReadTxn, RequiredAccess)].
  public ReadTxn pinForAnswer() {
    return store.read();
  }
}
