package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.HandshakeRules;
import io.kvorum.raft.peer.HandshakeRules.Response;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.recovery.HashVote.Verdict;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.PeerPositions;
import io.kvorum.raft.recovery.ReplacementPolicy;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.integrity.DivergenceRules;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.StateHashes.Sample;
import io.kvorum.server.recovery.replacement.LifecycleSimulation.Event;
import io.kvorum.server.recovery.replacement.LifecycleSimulation.Fix;
import io.kvorum.server.transport.peer.VoteGuard;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A running member. Its handshakes, hash comparisons and replacements follow the real rules. Raft
/// is a model in which a request and its response are one step.
final class SimulatedReplica {
  private static final int SAMPLES = 4;

  private final LifecycleSimulation world;
  private final SimulatedServer server;
  private final DivergenceRules divergence = new DivergenceRules();
  private final Map<SimulatedReplica, Connection> dialed = new LinkedHashMap<>();
  private final Map<MemberId, Long> matchIndexes = new TreeMap<>();
  private final PeerPositions positions = new PeerPositions();
  private final VoteGuard voteGuard = new VoteGuard();
  private long firstSampleIndex;
  private boolean hasHadLeader;
  private boolean isDisputed;
  private @Nullable SimulatedLog attributes; // the log with its latest attempt to publish them

  final SimulatedDisk disk;
  @Nullable SimulatedReplica leader;
  boolean isRejected;

  /// What peers had applied when this process connected to them. Only the oracles read it.
  final List<SimulatedLog> seen = new ArrayList<>();

  /// The peers that have rejected the directory as stale before this process had a leader, and have
  /// not accepted it since. Only the oracles read it.
  final Set<MemberId> warnedBy = new TreeSet<>();

  /// Whether this process has connected to a peer that had lost a start that this member has
  /// recorded, and had not been restarted past it. Only the oracles read it.
  boolean hasMetRolledBackPeer;

  private record Connection(
      PeerIdentity peer, SimulatedDisk disk, SimulatedLog applied, List<Long> starts) {}

  SimulatedReplica(LifecycleSimulation world, SimulatedServer server, SimulatedDisk disk) {
    this.world = world;
    this.server = server;
    this.disk = disk;
    this.firstSampleIndex = disk.applied.index();
    disk.rejectingPeers.forEach(this::onRejectedAsStale);
  }

  void step() {
    dial();
    if (disk.needsRepair) {
      repair();
      return;
    }
    if (isLeader()) {
      lead();
    } else if (leader != null && !(leader.isLeader() && isConnected(leader))) {
      leader = null;
    } else if (leader == null) {
      campaign();
    }
    publishAttributes();
    compareHashes();
  }

  boolean isLeader() {
    return equals(leader) && equals(server.replica);
  }

  boolean isServing() {
    return attributes != null && disk.applied.startsWith(attributes);
  }

  private TermHistory history() {
    return disk.needsRepair ? TermHistory.startingAt(disk.applied.id) : disk.applied.history;
  }

  private PeerIdentity identity() {
    return new PeerIdentity(
        disk.identity.clusterId(),
        disk.id(),
        disk.identity.storeUuid(),
        disk.boot,
        world.incarnationOf(disk),
        history().last());
  }

  private boolean accepts(PeerIdentity peer) {
    return validate(peer) == Response.ACCEPTED;
  }

  private Response validate(PeerIdentity peer) {
    return HandshakeRules.validate(
        identity(),
        world.isReverted(Fix.FORK_DETECTION) ? TermHistory.EMPTY : history(),
        disk.state()::isRemoved,
        peer,
        Optional.ofNullable(disk.knownPeers.get(peer.member())));
  }

  private boolean shakesHands(SimulatedReplica peer) {
    return peer.accepts(identity()) && accepts(peer.identity());
  }

  private void dial() {
    dialed
        .keySet()
        .removeIf(peer ->
            !isReachable(peer)
                || disk.state().member(peer.disk.id()).isEmpty()
                || peer.disk.state().isRemoved(disk.id()));
    isRejected = false;
    voteGuard.dropRejections(disk.state()::isRemoved);
    warnedBy.removeIf(disk.state()::isRemoved);
    for (Member member : disk.state().membership().getMembersList()) {
      SimulatedReplica peer = world.server(server.site, member.getPeerUrls(0)).replica;
      if (peer == null
          || peer.equals(this)
          || dialed.containsKey(peer)
          || !isReachable(peer)
          || world.isDelayed()) {
        continue;
      }
      if (peer.disk.id().value() == member.getId() && shakesHands(peer)) {
        Connection connection =
            new Connection(peer.identity(), peer.disk, peer.disk.applied, peer.disk.starts);
        dialed.put(peer, connection);
        remember(connection);
        dropRejection(peer.disk.id());
      } else {
        isRejected |= !peer.accepts(identity());
        if (peer.disk.id().value() == member.getId()) {
          recordIfStale(peer);
        }
      }
    }
  }

  private void recordIfStale(SimulatedReplica peer) {
    Response response = peer.validate(identity());
    if (response == Response.DIFFERENT_INCARNATION) {
      dropRejection(peer.disk.id());
    }
    if (history().conflictsWith(peer.identity().applied())) {
      return;
    }
    if (response == Response.STALE_EPOCH) {
      disk.rejectingPeers.add(peer.disk.id());
      recordPosition(peer.identity());
    }
    if (response == Response.STALE_EPOCH || response == Response.STORE_REPLACED) {
      onRejectedAsStale(peer.disk.id());
    }
  }

  private void onRejectedAsStale(MemberId peer) {
    if (!world.isReverted(Fix.ABSTENTION)) {
      voteGuard.onRejected(peer);
    }
    if (!hasHadLeader) {
      warnedBy.add(peer);
    }
  }

  private void dropRejection(MemberId peer) {
    voteGuard.dropRejection(peer);
    warnedBy.remove(peer);
  }

  private void follow(SimulatedReplica next) {
    leader = next;
    voteGuard.onLeader();
    hasHadLeader = true;
    warnedBy.clear();
  }

  private void remember(Connection connection) {
    PeerIdentity peer = connection.peer();
    if (HandshakeRules.recordsPeers(identity())) {
      disk.knownPeers.put(peer.member(), new KnownPeer(peer));
      List<Long> starts = connection.starts();
      List<Long> earlier = disk.witnessedStarts.put(connection.disk().identity, starts);
      hasMetRolledBackPeer |=
          earlier != null && earlier.size() >= starts.size() && !earlier.equals(starts);
      disk.isBootAccepted = true;
      disk.rejectingPeers.removeIf(id -> id.equals(peer.member()) || disk.state().isRemoved(id));
    }
    recordPosition(peer);
    world.oracles.onConnected(disk.state().cluster(), connection.disk());
    world.oracles.onConnected(disk.state().cluster(), disk);
    seen.add(connection.applied());
  }

  private void recordPosition(PeerIdentity peer) {
    if (!world.isReverted(Fix.APPLIED_BY_PEERS)) {
      positions.record(peer.incarnation(), peer.applied().entry());
    }
  }

  private void disconnect(SimulatedReplica peer) {
    dialed.remove(peer);
    peer.dialed.remove(this);
  }

  private boolean isReachable(SimulatedReplica peer) {
    return peer.equals(peer.server.replica) && server.reaches(peer.server);
  }

  private boolean isConnected(SimulatedReplica peer) {
    return isReachable(peer) && dialed.containsKey(peer) && peer.dialed.containsKey(this);
  }

  private List<SimulatedReplica> peers() {
    List<SimulatedReplica> peers = new ArrayList<>(dialed.keySet());
    peers.removeIf(peer -> !isConnected(peer) || peer.disk.needsRepair);
    return peers;
  }

  /// Returns whether `others` and this member are a majority of the voters.
  private boolean isQuorumWith(List<SimulatedReplica> others) {
    Set<MemberId> voters = disk.applied.voters;
    int count = 1;
    for (SimulatedReplica peer : others) {
      count += voters.contains(peer.disk.id()) ? 1 : 0;
    }
    return voters.contains(disk.id()) && count > voters.size() / 2;
  }

  private void campaign() {
    if (!disk.applied.voters.contains(disk.id())) {
      return;
    }
    List<SimulatedReplica> quorum = peers();
    quorum.removeIf(peer ->
        peer.leader != null || !disk.applied.voters.contains(peer.disk.id()) || world.isDelayed());
    for (SimulatedReplica peer : quorum) {
      disk.term = Math.max(disk.term, peer.disk.term);
      adoptCommit(peer);
      peer.adoptCommit(this);
    }
    quorum.removeIf(peer -> !isConnected(peer) || !peer.wouldElect(disk.log.id));
    if (wouldElect(disk.log.id) && isQuorumWith(quorum)) {
      disk.term++;
      quorum.forEach(peer -> peer.disk.term = disk.term);
      quorum.add(this);
      world.trace(server, "is elected");
      world.oracles.onElected(disk, server.site, quorum);
      follow(this);
      matchIndexes.clear();
      disk.log = disk.log.append(disk.term, SimulatedLog.Command.NO_OP);
    }
  }

  private boolean wouldElect(EntryId last) {
    return !voteGuard.abstains()
        && last.compareTo(disk.log.id) >= 0
        && last.compareTo(positions.latestFor(world.incarnationOf(disk))) >= 0;
  }

  private void adoptCommit(SimulatedReplica peer) {
    if (disk.log.contains(peer.disk.applied.id)) {
      apply(peer.disk.applied.index());
    }
  }

  private void apply(long index) {
    if (index > disk.applied.index()) {
      Incarnation before = disk.state().incarnation();
      disk.applied = disk.log.upTo(index);
      revalidateIfChanged(before);
    }
  }

  private void revalidateIfChanged(Incarnation before) {
    if (!before.equals(disk.state().incarnation())) {
      new LinkedHashMap<>(dialed)
          .forEach((peer, connection) -> {
            if (accepts(connection.peer())) {
              remember(connection);
            } else {
              disconnect(peer);
            }
          });
    }
  }

  private void lead() {
    List<SimulatedReplica> peers = peers();
    if (!isQuorumWith(peers) || peers.stream().anyMatch(peer -> peer.disk.term > disk.term)) {
      leader = null;
      return;
    }
    peers.removeIf(peer -> world.isDelayed() || !replicateTo(peer));
    if (!isQuorumWith(peers)) {
      return;
    }
    apply(disk.log.index());
    world.oracles.onCommit(disk.applied, server.site);
    for (SimulatedReplica peer : peers) {
      MemberId id = peer.disk.id();
      if (!disk.applied.voters.contains(id)
          && peer.isServing()
          && !isDisputed
          && !disk.state().hasAlarm()
          && canReconfigure()) {
        propose(
            state -> state.update(id, member -> member.setLearner(false).setReplacement(false)));
      }
    }
  }

  /// Returns whether the follower now has the whole log.
  private boolean replicateTo(SimulatedReplica follower) {
    SimulatedDisk other = follower.disk;
    other.term = disk.term;
    follower.follow(this);
    if (Math.min(matchIndexes.getOrDefault(other.id(), 0L), disk.applied.index())
        > other.log.index()) {
      world.trace(follower.server, "has lost acknowledged entries");
      other.isStale = true;
      follower.server.restart();
      return false;
    }
    SimulatedLog common = other.log;
    while (common != null && !disk.log.contains(common.id)) {
      common = common.previous;
    }
    if (common == null || common.index() < disk.compactedIndex) {
      sendSnapshot(follower);
      return false;
    }
    if (common.index() < other.applied.index()) {
      disconnect(follower);
      return false;
    }
    if (common.index() < disk.log.index()) { // Raft truncates only at a conflict
      other.log = common.extendFrom(disk.log);
    }
    matchIndexes.put(other.id(), disk.log.index());
    follower.apply(disk.applied.index());
    return true;
  }

  private void sendSnapshot(SimulatedReplica follower) {
    if (disk.applied.index() > follower.disk.applied.index()
        && shakesHands(follower)
        && (world.isReverted(Fix.CONFIRMING_PEERS)
            || poll().allowsSnapshot(follower.disk.id(), disk.state().hasAlarm()))) {
      world.trace(follower.server, "installs a snapshot");
      boolean canBeContradicted =
          peers().stream()
              .anyMatch(peer ->
                  disk.applied.voters.contains(peer.disk.id())
                      && peer.disk.applied.index() == disk.applied.index()
                      && peer.disk.divergence != disk.divergence);
      world.oracles.onSnapshot(disk, follower.disk, canBeContradicted);
      Incarnation before = follower.disk.state().incarnation();
      follower.disk.install(disk);
      follower.firstSampleIndex = disk.applied.index();
      follower.revalidateIfChanged(before);
    }
  }

  /// Appends a command to the log of this leader.
  void propose(UnaryOperator<SimulatedLog.State> effect) {
    disk.log = disk.log.append(disk.term, new SimulatedLog.Command(world.nextNumber(), effect));
  }

  private Optional<SimulatedReplica> reachableLeader() {
    return Optional.ofNullable(leader)
        .filter(it -> it.isLeader() && (equals(it) || isConnected(it)));
  }

  private void publishAttributes() {
    reachableLeader()
        .filter(it -> !isServing() && (attributes == null || !it.disk.log.startsWith(attributes)))
        .ifPresent(it -> {
          long id = world.nextNumber();
          it.propose(state ->
              (state.incarnation().isCommitted()
                      ? state
                      : state.withIncarnation(new Incarnation(state.incarnation().origin(), id)))
                  .update(
                      disk.id(),
                      member ->
                          member
                              .setName(server.name)
                              .clearClientUrls()
                              .addClientUrls(server.name)));
          attributes = it.disk.log;
        });
  }

  /// Returns whether the write was acknowledged.
  boolean write(long bit) {
    if (!isLeader() || !isServing()) {
      return false;
    }
    propose(state -> state.withWrite(bit));
    long index = disk.log.index();
    lead();
    boolean isAcknowledged = disk.applied.index() >= index && !disk.state().hasAlarm();
    if (isAcknowledged) {
      world.trace(server, "acknowledges a write");
      world.oracles.onAcknowledged(world.incarnationOf(disk), disk.state(), bit);
    }
    return isAcknowledged;
  }

  boolean canReconfigure() {
    return isLeader() && disk.applied.index() == disk.log.index();
  }

  /// Returns whether the replacement was proposed.
  boolean replace(MemberId target, String url) {
    Membership membership = disk.state().membership();
    Set<MemberId> up = new TreeSet<>(Set.of(disk.id()));
    peers().forEach(peer -> up.add(peer.disk.id()));
    if (!canReconfigure()
        || ReplacementPolicy.decide(
                ClusterState.toConfiguration(membership.getMembersList()),
                target,
                up,
                Set.copyOf(ClusterState.replacements(membership)))
            != ReplacementPolicy.Verdict.ALLOWED) {
      return false;
    }
    long id = world.nextNumber();
    propose(state ->
        state
            .remove(target)
            .add(
                Member.newBuilder()
                    .setId(id)
                    .addPeerUrls(url)
                    .setLearner(true)
                    .setReplacement(true)));
    return true;
  }

  private DivergenceRules.Poll poll() {
    Map<MemberId, List<Sample>> samples = new TreeMap<>();
    Set<MemberId> copies = new TreeSet<>();
    List<SimulatedReplica> members = peers();
    members.add(this);
    for (SimulatedReplica member : members) {
      samples.put(member.disk.id(), member.samples());
      if (member.disk.isCopy && !world.isReverted(Fix.CONFIRMING_PEERS)) {
        copies.add(member.disk.id());
      }
    }
    world.oracles.onComparison(disk.applied, members);
    return new DivergenceRules.Poll(disk.id(), disk.applied.voters, copies, samples);
  }

  private List<Sample> samples() {
    List<Sample> samples = new ArrayList<>();
    for (SimulatedLog log = disk.applied;
        log != null && log.index() >= Math.max(1, firstSampleIndex) && samples.size() < SAMPLES;
        log = log.previous) {
      samples.add(new Sample(log.index(), 1, log.hash + disk.divergence));
    }
    return samples;
  }

  private void compareHashes() {
    if (world.random.nextInt(4) != 0) {
      return;
    }
    Verdict verdict = poll().verdict();
    disk.isCopy &= verdict != Verdict.CONFIRMED;
    isDisputed = verdict == Verdict.SPLIT || verdict == Verdict.OUTVOTED;
    divergence.act(
        verdict,
        disk.applied.voters.size(),
        () -> {
          world.trace(server, "is outvoted");
          disk.needsRepair = true;
          server.open(disk);
        },
        () ->
            reachableLeader()
                .filter(it -> !it.disk.log.state.hasAlarm())
                .ifPresent(it -> {
                  world.count(Event.ALARM);
                  it.propose(state -> state.withAlarm(true));
                }));
  }

  private void repair() {
    for (SimulatedReplica source : peers()) {
      long index = source.disk.applied.index();
      if (index >= disk.applied.index() && shakesHands(source) && source.poll().confirms(index)) {
        world.trace(server, "is repaired");
        world.oracles.onRepair(source.disk, disk);
        disk.install(source.disk);
        disk.isCopy = false;
        server.restart();
        return;
      }
    }
  }
}
