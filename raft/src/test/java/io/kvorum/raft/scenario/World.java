package io.kvorum.raft.scenario;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Input;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.Ready;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/// The members and network of a scenario. Executes all commands except `expect`.
final class World {
  private static final int MAX_STEPS = 20_000;

  final NavigableMap<MemberId, ScriptedMember> members = new TreeMap<>();
  final Network network = new Network();
  final TokenRegistry tokenRegistry = new TokenRegistry();
  final InvariantChecker invariantChecker = new InvariantChecker(this);
  private final Set<MemberId> paused = new TreeSet<>();
  private final Set<MemberId> blockedDisks = new TreeSet<>();
  private final Set<MemberId> blockedAppliers = new TreeSet<>();
  private RaftOptions options =
      RaftOptions.defaults().withRetention(new RaftOptions.Retention(0, 0));
  private boolean servesSnapshots = true;

  ScriptedMember member(MemberId id) {
    ScriptedMember member = members.get(id);
    if (member == null) {
      throw new IllegalArgumentException("no member " + id);
    }
    return member;
  }

  /// Whether the disk of the member `id`, if there is one, contains this entry.
  boolean isDurable(MemberId id, EntryId entry) {
    ScriptedMember member = members.get(id);
    return member != null && member.isDurable(entry);
  }

  void execute(ScenarioLine scenarioLine) {
    switch (scenarioLine.at(0)) {
      case "cluster" -> bootstrap(scenarioLine);
      case "spawn" -> spawn(scenarioLine);
      case "opt" -> setOptions(scenarioLine);
      case "disk-holds" -> writeToDisk(scenarioLine);
      case "restart" -> restart(scenarioLine);
      case "pause" -> paused.add(scenarioLine.member(1));
      case "resume" -> paused.remove(scenarioLine.member(1));
      case "stop" -> member(scenarioLine.member(1)).step(new Input.Stop());
      case "tick" -> tick(scenarioLine);
      case "campaign" -> campaign(member(scenarioLine.member(1)));
      case "propose" -> propose(scenarioLine);
      case "conf" -> proposeChange(scenarioLine);
      case "read" -> read(scenarioLine);
      case "transfer" -> transfer(scenarioLine);
      case "compact" -> compact(scenarioLine);
      case "snap" -> snapshot(scenarioLine);
      case "unreachable" ->
          member(scenarioLine.member(1)).step(new Input.PeerUnreachable(scenarioLine.member(2)));
      case "gone" ->
          member(scenarioLine.member(1)).step(new Input.PeerDown(scenarioLine.member(2)));
      case "reached" ->
          member(scenarioLine.member(1)).step(new Input.PeerConnected(scenarioLine.member(2)));
      case "peer-applied" ->
          member(scenarioLine.member(1))
              .step(new Input.PeerApplied(scenarioLine.entriesFrom(2).getFirst()));
      case "disk" -> disk(scenarioLine);
      case "apply" -> apply(scenarioLine);
      case "deliver" -> select(scenarioLine).forEach(this::deliver);
      case "drop" -> select(scenarioLine);
      case "dup" -> duplicate(scenarioLine);
      case "misroute" ->
          select(scenarioLine).forEach(each -> misroute(each, scenarioLine.member(3)));
      case "send" -> network.send(MessageSyntax.parse(scenarioLine.link(1), scenarioLine));
      case "delay" -> delay(scenarioLine);
      case "cut", "oneway", "heal" -> rewire(scenarioLine);
      case "run" -> run(scenarioLine);
      default -> throw new IllegalArgumentException("unknown command: " + scenarioLine);
    }
    collect();
  }

  private void bootstrap(ScenarioLine scenarioLine) {
    options = OptionsParser.applyOverrides(options, scenarioLine);
    servesSnapshots = !scenarioLine.named("snapshots").equals(Optional.of("held"));
    List<MemberId> voters = ScenarioLine.members(scenarioLine.at(1));
    List<MemberId> learners =
        scenarioLine.named("learner").map(ScenarioLine::members).orElse(List.of());
    Configuration configuration = Configuration.of(voters, learners);
    EntryId base = new EntryId(1, scenarioLine.named("index", 1));
    for (MemberId id : configuration.members()) {
      HardState hardState = new HardState(new TermAndVote(1, Optional.empty()), base.index());
      members.put(id, new ScriptedMember(id, options, configuration, base, hardState));
    }
  }

  /// Starts a new member with an empty disk.
  private void spawn(ScenarioLine scenarioLine) {
    MemberId id = scenarioLine.member(1);
    members.put(
        id, new ScriptedMember(id, options, Configuration.EMPTY, EntryId.NONE, HardState.NONE));
  }

  /// The options take effect at the next start of the member, except for `flush`.
  private void setOptions(ScenarioLine scenarioLine) {
    ScriptedMember member = member(scenarioLine.member(1));
    member.options = OptionsParser.applyOverrides(member.options, scenarioLine);
    member.retainsAppliedState = scenarioLine.isEnabled("flush", member.retainsAppliedState);
  }

  /// `disk-holds 2 = 1/2 3/3:+v4 term=3 vote=1 commit=2`
  private void writeToDisk(ScenarioLine scenarioLine) {
    List<Entry> entries = scenarioLine.logFrom(2);
    long term = scenarioLine.named("term", entries.isEmpty() ? 1 : entries.getLast().term());
    TermAndVote termAndVote =
        new TermAndVote(term, scenarioLine.named("vote").map(ScenarioLine::member));
    ScriptedMember member = member(scenarioLine.member(1));
    member.writeToDisk(entries, new HardState(termAndVote, scenarioLine.named("commit", 1)));
    member.restart(0);
  }

  private void restart(ScenarioLine scenarioLine) {
    ScriptedMember member = member(scenarioLine.member(1));
    if (scenarioLine.has("wipe")) {
      member.wipe();
    } else if (scenarioLine.has("lose-unsynced")) {
      member.restart(0);
    } else {
      member.restart((int) scenarioLine.named("tear", Integer.MAX_VALUE));
    }
    if (!scenarioLine.has("keep-network")) {
      network.dropMessagesTo(member.id);
    }
  }

  private void tick(ScenarioLine scenarioLine) {
    long count = scenarioLine.size() > 2 ? scenarioLine.number(2) : 1;
    Collection<ScriptedMember> ticking =
        scenarioLine.at(1).equals("all")
            ? members.values()
            : List.of(member(scenarioLine.member(1)));
    for (long i = 0; i < count; i++) {
      ticking.stream()
          .filter(member -> !paused.contains(member.id))
          .forEach(member -> member.step(new Input.Tick()));
    }
  }

  /// Ticks a member until it campaigns or clearly will not.
  private void campaign(ScriptedMember member) {
    Ready.RoleChange before = member.role();
    int max = 2 * member.options.election().timeoutTicks();
    for (int i = 0; i < max; i++) {
      member.step(new Input.Tick());
      RoleKind now = member.role().role();
      boolean campaigns = now == RoleKind.PRE_CANDIDATE || now == RoleKind.CANDIDATE;
      if (!member.role().equals(before) || (campaigns && i == max - 1)) {
        return;
      }
    }
  }

  private void propose(ScenarioLine scenarioLine) {
    String text = scenarioLine.textFrom(2);
    ByteString payload = text.equals("(empty)") ? ByteString.EMPTY : ByteString.copyFromUtf8(text);
    member(scenarioLine.member(1)).step(new Input.Propose(tokenRegistry.add(text), payload));
  }

  private void proposeChange(ScenarioLine scenarioLine) {
    String text = scenarioLine.textFrom(2);
    member(scenarioLine.member(1))
        .step(
            new Input.ProposeConfigChange(
                tokenRegistry.add(scenarioLine.at(2)),
                ConfigChangeParser.parse(text),
                ByteString.copyFromUtf8(text)));
  }

  private void read(ScenarioLine scenarioLine) {
    List<Input> reads = new ArrayList<>();
    for (int i = 2; i < scenarioLine.size(); i++) {
      long token = tokenRegistry.add(scenarioLine.at(i));
      invariantChecker.onReadStarted(token);
      reads.add(new Input.ReadIndex(token));
    }
    member(scenarioLine.member(1)).step(reads);
  }

  private void transfer(ScenarioLine scenarioLine) {
    String name = "transfer-to-" + scenarioLine.at(3);
    member(scenarioLine.member(1))
        .step(new Input.TransferLeadership(tokenRegistry.add(name), scenarioLine.member(3)));
  }

  /// `compact 1 7`: the state is durable up to 7, so the log can be compacted up to that index.
  private void compact(ScenarioLine scenarioLine) {
    ScriptedMember member = member(scenarioLine.member(1));
    member.flush();
    member.step(new Input.StateDurable(scenarioLine.number(2)));
    member.sync(Integer.MAX_VALUE);
  }

  private void snapshot(ScenarioLine scenarioLine) {
    Link link = scenarioLine.link(1);
    ScriptedMember sender = member(link.from());
    switch (scenarioLine.at(2)) {
      case "ready" -> {
        Ready.SnapshotRequest request = sender.snapshotRequests.removeFirst();
        if (scenarioLine.named("at").isPresent()) {
          SnapshotMetadata other = MessageSyntax.marker(scenarioLine);
          sender.step(new Input.SnapshotReady(request.peer(), request.term(), other));
        } else {
          offerSnapshot(sender, request);
        }
      }
      case "ok" -> reportSnapshot(link, scenarioLine.number(3), Delivery.DELIVERED);
      case "fail" -> reportSnapshot(link, scenarioLine.number(3), Delivery.FAILED);
      default -> throw new IllegalArgumentException("snap ready, ok or fail: " + scenarioLine);
    }
  }

  private void offerSnapshot(ScriptedMember sender, Ready.SnapshotRequest request) {
    if (sender.applied().index() >= request.minIndex()) {
      sender.step(new Input.SnapshotReady(request.peer(), request.term(), sender.snapshot()));
      if (network.isCut(new Link(sender.id, request.peer()))) {
        reportSnapshot(
            new Link(sender.id, request.peer()), sender.applied().index(), Delivery.FAILED);
      }
    }
  }

  private void reportSnapshot(Link link, long index, Delivery delivery) {
    member(link.from()).step(new Input.SnapshotSent(link.to(), index, delivery));
  }

  private void disk(ScenarioLine scenarioLine) {
    MemberId id = scenarioLine.member(1);
    switch (scenarioLine.at(2)) {
      case "hold" -> blockedDisks.add(id);
      case "release" -> {
        int count = scenarioLine.size() > 3 ? (int) scenarioLine.number(3) : Integer.MAX_VALUE;
        if (count == Integer.MAX_VALUE) {
          blockedDisks.remove(id);
        }
        member(id).sync(count);
      }
      default -> throw new IllegalArgumentException("disk hold or release: " + scenarioLine);
    }
  }

  private void apply(ScenarioLine scenarioLine) {
    MemberId id = scenarioLine.member(1);
    switch (scenarioLine.at(2)) {
      case "hold" -> blockedAppliers.add(id);
      case "block" -> {
        blockedAppliers.add(id);
        member(id).step(new Input.StateStoreBlocked());
      }
      case "release" -> {
        int count = scenarioLine.size() > 3 ? (int) scenarioLine.number(3) : Integer.MAX_VALUE;
        if (count == Integer.MAX_VALUE) {
          blockedAppliers.remove(id);
          member(id).step(new Input.StateStoreResumed());
        }
        member(id).apply(count);
      }
      default ->
          throw new IllegalArgumentException("apply hold, block or release: " + scenarioLine);
    }
  }

  /// Removes messages from a link: all of one kind, or `count` of them, taking the latest if `last`
  /// is given.
  private List<Envelope> select(ScenarioLine scenarioLine) {
    List<Envelope> queue = network.queue(scenarioLine.link(1));
    Predicate<Envelope> isMeant =
        scenarioLine
            .named("type")
            .<Predicate<Envelope>>map(kind -> each -> MessageSyntax.kind(each).equals(kind))
            .orElse(_ -> true);
    List<Envelope> bootstrap = new ArrayList<>(queue.stream().filter(isMeant).toList());
    if (scenarioLine.has("last")) {
      bootstrap = List.of(bootstrap.getLast());
    } else {
      bootstrap =
          bootstrap.subList(
              0, (int) Math.min(bootstrap.size(), scenarioLine.named("count", bootstrap.size())));
    }
    if (bootstrap.isEmpty()) {
      throw new AssertionError("nothing to " + scenarioLine.at(0) + " among " + queue);
    }
    List<Envelope> taken = List.copyOf(bootstrap);
    taken.forEach(queue::remove);
    return taken;
  }

  private void deliver(Envelope envelope) {
    ScriptedMember receiver = members.get(envelope.to());
    if (receiver == null || !receiver.isRunning()) {
      return;
    }
    receiver.step(new Input.Received(envelope));
    if (servesSnapshots && envelope.message() instanceof SnapshotOffer(var marker)) {
      reportSnapshot(
          new Link(envelope.from(), envelope.to()), marker.id().index(), Delivery.DELIVERED);
    }
  }

  /// Delivers a message to the wrong member.
  private void misroute(Envelope envelope, MemberId receiver) {
    member(receiver).step(new Input.Received(envelope));
  }

  private void duplicate(ScenarioLine scenarioLine) {
    List<Envelope> queue = network.queue(scenarioLine.link(1));
    List<Envelope> before = List.copyOf(queue);
    select(scenarioLine).forEach(this::deliver);
    collect();
    List<Envelope> added = queue.stream().filter(each -> !before.contains(each)).toList();
    queue.clear();
    queue.addAll(before);
    queue.addAll(added);
  }

  private void delay(ScenarioLine scenarioLine) {
    List<Envelope> late = select(scenarioLine);
    network.queue(scenarioLine.link(1)).addAll(late);
  }

  private void rewire(ScenarioLine scenarioLine) {
    if (scenarioLine.size() == 1) {
      network.heal();
      return;
    }
    if (scenarioLine.at(0).equals("oneway")) {
      network.cut(scenarioLine.link(1));
      return;
    }
    String[] ends = scenarioLine.at(1).split("-", -1);
    for (MemberId each : members.keySet()) {
      boolean isOther = ends.length == 1 && !each.equals(ScenarioLine.member(ends[0]));
      if (isOther || (ends.length == 2 && each.equals(ScenarioLine.member(ends[1])))) {
        Link link = new Link(ScenarioLine.member(ends[0]), each);
        if (scenarioLine.at(0).equals("cut")) {
          network.cut(link);
          network.cut(link.reversed());
        } else {
          network.heal(link);
          network.heal(link.reversed());
        }
      }
    }
  }

  /// `run`, `run 1,2`, `run for=20`, `run until <fact> max=50`.
  private void run(ScenarioLine scenarioLine) {
    if (scenarioLine.size() > 1 && scenarioLine.at(1).equals("until")) {
      ScenarioLine expectation =
          ScenarioLine.of(scenarioLine.textFrom(2).replaceAll(" max=\\d+$", ""));
      runUntil(expectation, scenarioLine.named("max", 100));
    } else if (scenarioLine.named("for").isPresent()) {
      for (long i = scenarioLine.named("for", 1); i > 0; i--) {
        tickAll();
        runUntilIdle(members.keySet());
      }
    } else {
      runUntilIdle(
          scenarioLine.size() > 1 ? ScenarioLine.members(scenarioLine.at(1)) : members.keySet());
    }
  }

  private void runUntil(ScenarioLine expectation, long maxTicks) {
    Expectations expectations = new Expectations(this);
    runUntilIdle(members.keySet());
    for (long i = 0; !expectations.isSatisfied(expectation); i++) {
      if (i == maxTicks) {
        throw new AssertionError("not within " + maxTicks + " ticks: " + expectation);
      }
      tickAll();
      runUntilIdle(members.keySet());
    }
  }

  private void tickAll() {
    tick(ScenarioLine.of("tick all"));
    collect();
  }

  private void runUntilIdle(Collection<MemberId> ids) {
    int steps = 0;
    while (runOnce(ids)) {
      if (++steps > MAX_STEPS) {
        throw new AssertionError("the messages never end");
      }
    }
  }

  private boolean runOnce(Collection<MemberId> ids) {
    boolean moved = false;
    for (MemberId id : ids) {
      ScriptedMember member = member(id);
      if (member.isRunning() && !paused.contains(id)) {
        moved |= work(member);
        collect();
      }
    }
    for (Link link : network.busyLinks()) {
      if (ids.contains(link.to()) && ids.contains(link.from()) && !paused.contains(link.to())) {
        deliver(network.queue(link).removeFirst());
        collect();
        moved = true;
      }
    }
    return moved;
  }

  private boolean work(ScriptedMember member) {
    boolean moved = false;
    if (!blockedDisks.contains(member.id) && member.unsynced() > 0) {
      member.sync(Integer.MAX_VALUE);
      collect();
      moved = true;
    }
    if (!blockedAppliers.contains(member.id) && member.unapplied() > 0) {
      member.apply(Integer.MAX_VALUE);
      moved = true;
    }
    moved |= member.readLog();
    if (servesSnapshots && !member.snapshotRequests.isEmpty()) {
      offerSnapshot(member, member.snapshotRequests.removeFirst());
      moved = true;
    }
    return moved;
  }

  /// Checks the members' effects and enqueues their messages.
  private void collect() {
    for (ScriptedMember member : members.values()) {
      invariantChecker.observe(member);
      member.sent.forEach(network::send);
      member.sent.clear();
    }
  }
}
