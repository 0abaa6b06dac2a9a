package io.kvorum.replica.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.ProposalId.Proposer;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.replica.lease.LeaseRequestHandler;
import io.kvorum.replica.lease.LessorLimits;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalLimits;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.read.AppliedIndex;
import io.kvorum.replica.state.ClusterMetaKey;
import io.kvorum.replica.state.ClusterState;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// A member's state machine with a real store and a log that commits proposals on demand.
/// Everything runs on the test thread, with a manual clock.
public final class ApplyFixture implements AutoCloseable {
  public static final MemberId MEMBER_5 = new MemberId(5);
  public static final Member INITIAL_MEMBER =
      Member.newBuilder().setId(5).addPeerUrls("http://10.0.0.5:2380").build();
  public static final int INBOX_CAPACITY = 64;

  /// The clock shared by all components.
  public final ManualClock clock = new ManualClock();

  public final ManualLoop loop = new ManualLoop();
  final ManualLoop applyLoop = new ManualLoop();
  public final ApplyInbox inbox = new ApplyInbox(INBOX_CAPACITY);

  /// All proposed entries, including those not yet applied.
  public final List<Entry> log = new ArrayList<>();

  /// The store that entries are applied to.
  public final MvccStore store;

  public final AppliedIndex appliedIndex;

  /// Proposes commands to the log.
  public final ProposalTracker proposalTracker;

  public final RecordingApplyListener listener = new RecordingApplyListener(_ -> install());
  public final List<ChangeSet> changes = listener.changes;
  public final SimpleTokenProvider tokens = new SimpleTokenProvider(Duration.ofMinutes(5), clock);
  public final BatchApplier batchApplier;
  public final LeaseRequestHandler leases;
  private final List<Path> installed = new ArrayList<>();
  public long term = 3;
  private int applied;
  private long lastIndex;

  /// Whether each proposal is applied as it is made, for callers that wait for the result.
  public boolean appliesAtOnce;

  /// The token of the latest proposal.
  long lastToken;

  /// The principal for subsequent commands.
  public Principal principal = Principal.ANONYMOUS;

  /// The wall-clock time for subsequent commands.
  Instant now = Instant.parse("2027-01-15T08:00:00Z");

  /// Runs between the chunks of a large command.
  Runnable onYield = () -> {};

  /// Opens the store in this directory, or creates one for a new cluster.
  public ApplyFixture(Path directory) {
    this(openBootstrapped(directory));
  }

  /// Resumes from an open store, as a member does after a restart.
  public ApplyFixture(MvccStore store) {
    this.store = store;
    lastIndex = store.appliedIndex();
    proposalTracker =
        new ProposalTracker(
            new Proposer(MEMBER_5, 1 + store.appliedIndex()),
            ProposalLimits.of(Duration.ofSeconds(1)),
            this::append,
            new ApplyBacklog(),
            clock,
            () -> now);
    batchApplier = new BatchApplier(store, proposalTracker, listener, ApplyRecorder.NOOP, tokens);
    appliedIndex = batchApplier.appliedIndex();
    leases =
        new LeaseRequestHandler(
            batchApplier.leases(),
            proposalTracker,
            applyLoop,
            LessorLimits.of(Duration.ofSeconds(1), Duration.ofSeconds(7)));
  }

  /// Opens a store for a cluster whose initial member is [#INITIAL_MEMBER]. A store is confined to
  /// the first thread that writes to it, so the initial data is written through a separate,
  /// temporary store instance.
  public static MvccStore openBootstrapped(Path directory) {
    try (MvccStore store = MvccStore.open(directory, StoreOptions.defaults())) {
      if (store.meta(ClusterMetaKey.MEMBERSHIP.key()).isEmpty()) {
        ApplyBatch batch = store.newBatch();
        ClusterState.bootstrap(batch, List.of(INITIAL_MEMBER));
        batch.commit(0, 0);
      }
    }
    return MvccStore.open(directory, StoreOptions.defaults());
  }

  /// Proposes a command without applying it.
  public Outcome propose(LogCommand.Builder command) {
    Outcome outcome = new Outcome();
    proposalTracker.submit(principal, command, loop, outcome);
    return outcome;
  }

  /// Proposes and applies a command, and returns its result including all deferred reads.
  public ApplyResult execute(LogCommand.Builder command) {
    Outcome outcome = propose(command);
    applyAll();
    return switch (outcome.result()) {
      case ApplyResult.Applied applied -> complete(applied);
      case ApplyResult.Rejected rejected -> rejected;
    };
  }

  private ApplyResult complete(ApplyResult.Applied applied) {
    Map<Integer, RangeResponse> found = new HashMap<>();
    try (ReadTxn txn = store.read()) {
      for (ApplyResult.DeferredRead read : applied.deferredReads()) {
        RangeResult range = txn.before(read.end()).range(read.query());
        found.put(read.operationIndex(), RangeConverter.toResponse(range).build());
      }
    }
    DeferredReadMerger filling = new DeferredReadMerger(found);
    MessageLite response =
        switch (applied.response()) {
          case PutResponse put -> filling.mergeInto(put);
          case DeleteRangeResponse deleted -> filling.mergeInto(deleted);
          case TxnResponse txn -> filling.mergeInto(txn);
          default -> applied.response();
        };
    return new ApplyResult.Applied(response, applied.revision());
  }

  /// Proposes and applies a command that must return this type of response.
  public <M extends MessageLite> M execute(LogCommand.Builder command, Class<M> response) {
    return response.cast(executeSuccessfully(command).response());
  }

  /// Proposes and applies a command that must not be rejected.
  public ApplyResult.Applied executeSuccessfully(LogCommand.Builder command) {
    ApplyResult result = execute(command);
    assertThat(result).isInstanceOf(ApplyResult.Applied.class);
    return (ApplyResult.Applied) result;
  }

  public Rejection executeRejected(LogCommand.Builder command) {
    ApplyResult result = execute(command);
    assertThat(result).isInstanceOf(ApplyResult.Rejected.class);
    return ((ApplyResult.Rejected) result).rejection();
  }

  /// Puts a key and returns the new revision.
  public long put(String key, String value) {
    return put(key, value, 0);
  }

  public long put(String key, String value, long lease) {
    PutRequest put =
        PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).setLease(lease).build();
    return executeSuccessfully(LogCommand.newBuilder().setPut(put)).revision();
  }

  /// Applies all proposed entries in one batch, then runs the tasks of both loops.
  public void applyAll() {
    applyAll(log.size());
  }

  /// Applies all proposed entries in batches of `batchSize` entries.
  void applyAll(int batchSize) {
    while (applied < log.size()) {
      int to = Math.min(log.size(), applied + Math.max(1, batchSize));
      List<Entry> batch = List.copyOf(log.subList(applied, to));
      applied = to;
      batchApplier.apply(batch, clock, onYield, _ -> Optional.empty());
    }
    leases.maybePromote(batchApplier.lastApplied().term(), clock.getAsLong());
    drainLoops();
  }

  public void drainLoops() {
    applyLoop.runAll();
    leases.flush();
    loop.runAll();
  }

  /// Makes this member the leader of a new term, and applies the first entry of that term.
  public void becomeLeader(long newTerm) {
    term = newTerm;
    leases.onStatusChanged(
        status(RoleKind.LEADER, MEMBER_5), batchApplier.lastApplied().term(), clock.getAsLong());
    append(ByteString.EMPTY);
    applyAll();
  }

  /// Makes another member the leader of a new term.
  public void becomeFollower(long newTerm) {
    term = newTerm;
    leases.onStatusChanged(
        status(RoleKind.FOLLOWER, new MemberId(9)),
        batchApplier.lastApplied().term(),
        clock.getAsLong());
    drainLoops();
  }

  private RaftStatus status(RoleKind role, MemberId leader) {
    return new RaftStatus(
        MEMBER_5, role, term, Optional.of(leader), lastIndex, lastIndex, lastIndex);
  }

  /// Advances the clock, checks for due leases, and applies the resulting commands.
  public void tick(Duration by) {
    leases.tick(clock.advance(by));
    drainLoops();
    applyAll();
  }

  public Optional<StoredKeyValue> get(String key) {
    try (ReadTxn txn = store.read()) {
      return txn.range(RangeQuery.all(KeyRange.single(bytes(key))), 0).kvs().stream().findFirst();
    }
  }

  public List<String> keys() {
    try (ReadTxn txn = store.read()) {
      return txn.range(RangeQuery.all(KeyRange.all()), 0).kvs().stream()
          .map(pair -> pair.key().toStringUtf8())
          .toList();
    }
  }

  int hash() {
    try (ReadTxn txn = store.read()) {
      return txn.hash();
    }
  }

  /// Installs another member's state, writing its checkpoint to `directory`.
  public void install(ApplyFixture other, Path directory) {
    other.store.checkpoint(directory);
    installed.add(directory);
    EntryId last = other.batchApplier.lastApplied();
    batchApplier.install(new SnapshotMetadata(last, Configuration.ofVoters(List.of(MEMBER_5))));
    leases.onSnapshotInstalled(batchApplier.leases());
    applied = log.size();
    lastIndex = last.index();
    drainLoops();
  }

  private void install() {
    var _ = store.install(installed.getLast());
  }

  /// Runs the tasks that event loops have queued for the `apply` thread.
  public void serveRequests() {
    inbox.takeTasks().forEach(task -> task.run(clock.getAsLong()));
    drainLoops();
  }

  void append(ByteString payload) {
    append(0, EntryKind.NORMAL, payload);
  }

  private boolean append(long token, EntryKind kind, ByteString payload) {
    lastToken = token;
    log.add(new Entry(new EntryId(term, ++lastIndex), kind, payload));
    if (appliesAtOnce) {
      applyAll();
    }
    return true;
  }

  public static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Override
  public void close() {
    store.close();
  }

  /// Records the outcome of a proposal.
  public static final class Outcome implements ProposalTracker.Callback {
    final List<Object> events = new ArrayList<>();

    @Override
    public void onApplied(ApplyResult result) {
      events.add(result);
    }

    @Override
    public void onFailed(ProposalFailure failure) {
      events.add(failure);
    }

    ApplyResult result() {
      assertThat(events).hasSize(1);
      return (ApplyResult) events.getFirst();
    }
  }
}
