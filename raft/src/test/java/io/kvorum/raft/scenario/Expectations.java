package io.kvorum.raft.scenario;

import io.kvorum.raft.CoreProbe;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.PeerProgress;
import io.kvorum.raft.Ready.ReadIndexResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Evaluates `expect` assertions. Expected and actual values are compared as strings so that a
/// failure shows both.
final class Expectations {
  private final World world;

  Expectations(World world) {
    this.world = world;
  }

  boolean isSatisfied(ScenarioLine expectation) {
    return difference(expectation).isEmpty();
  }

  /// Returns a description of the mismatch, if any.
  Optional<String> difference(ScenarioLine expectation) {
    String expected = expected(expectation);
    String actual = actual(expectation);
    return expected.equals(actual)
        ? Optional.empty()
        : Optional.of("expected " + expectation + ", but it is: " + actual);
  }

  private static String expected(ScenarioLine expectation) {
    return switch (expectation.at(0)) {
      case "leader" ->
          expectation.at(1) + expectation.named("term").map(term -> " term=" + term).orElse("");
      case "log" -> joined(expectation.entriesFrom(2));
      case "state", "config" -> expectation.textFrom(3);
      case "progress" -> sorted(expectation.named());
      case "msg" -> expectation.has("absent") ? "absent" : "there";
      case "verdict" ->
          expectation.named("refused").orElse(expectation.size() > 2 ? expectation.at(2) : "none");
      case "fatal" -> "fatal";
      case "count" -> expectation.at(3);
      case "sent" -> "at most " + expectation.named("max").orElseThrow();
      case "readstate" -> expectation.at(2);
      case "aborted" -> "aborted";
      case "pending" -> "pending";
      default -> expectation.at(2);
    };
  }

  private String actual(ScenarioLine expectation) {
    return switch (expectation.at(0)) {
      case "leader" -> leader(expectation);
      case "verdict" ->
          world
              .tokenRegistry
              .rejection(expectation.at(1))
              .map(reason -> reason.name().toLowerCase(Locale.ROOT))
              .orElse("none");
      case "readstate", "aborted", "pending" -> read(expectation.at(1));
      case "msg" -> message(expectation);
      case "fatal" -> fatal(expectation);
      case "count" -> String.valueOf(count(expectation));
      case "sent" -> sent(expectation);
      default -> memberValue(expectation, world.member(expectation.member(1)));
    };
  }

  /// The leader of the highest term that has a leader.
  private String leader(ScenarioLine expectation) {
    return world.members.values().stream()
        .filter(ScriptedMember::isLeader)
        .max((a, b) -> Long.compare(a.role().term(), b.role().term()))
        .map(leader ->
            (expectation.at(1).equals("any") ? "any" : leader.id)
                + (expectation.named("term").isEmpty() ? "" : " term=" + leader.role().term()))
        .orElse("none");
  }

  private String read(String name) {
    return switch (world.tokenRegistry.read(name).orElse(null)) {
      case null -> "pending";
      case ReadIndexResult.Confirmed(_, var index) -> String.valueOf(index);
      case ReadIndexResult.Aborted _ -> "aborted";
    };
  }

  private String message(ScenarioLine expectation) {
    boolean isThere =
        world.network.queue(expectation.link(1)).stream()
            .anyMatch(each -> MessageSyntax.matches(each, expectation.at(2), expectation.named()));
    return isThere
        ? "there"
        : expectation.has("absent")
            ? "absent"
            : world.network.queue(expectation.link(1)).stream()
                .map(each -> MessageSyntax.kind(each) + MessageSyntax.fields(each))
                .collect(Collectors.joining(", ", "only ", ""));
  }

  /// How many messages that match are in flight.
  private long count(ScenarioLine expectation) {
    return world.network.queue(expectation.link(1)).stream()
        .filter(each -> MessageSyntax.matches(each, expectation.at(2), expectation.named()))
        .count();
  }

  /// How many messages of a kind were sent since the scenario began, including lost ones.
  private String sent(ScenarioLine expectation) {
    long count = world.network.sentCount(expectation.link(1), expectation.at(2));
    return count <= expectation.named("max", 0)
        ? "at most " + expectation.named("max", 0)
        : count + " sent";
  }

  private String fatal(ScenarioLine expectation) {
    String reason = world.member(expectation.member(1)).fatalError;
    if (reason == null) {
      return "running";
    }
    return expectation.size() == 2 || reason.contains(expectation.textFrom(2)) ? "fatal" : reason;
  }

  private String memberValue(ScenarioLine expectation, ScriptedMember member) {
    return switch (expectation.at(0)) {
      case "role" -> role(member.role().role());
      case "term" -> String.valueOf(member.role().term());
      case "vote" -> nameOf(CoreProbe.termAndVote(member.core()).vote());
      case "follows" -> nameOf(member.role().leader());
      case "commit" -> String.valueOf(member.core().commitIndex());
      case "applied" -> String.valueOf(member.core().appliedIndex());
      case "durable" -> String.valueOf(CoreProbe.durableIndex(member.core()));
      case "base" -> String.valueOf(CoreProbe.base(member.core()));
      case "last" -> String.valueOf(lastEntryId(member));
      case "log" -> joined(CoreProbe.ids(member.core()));
      case "state" -> state(member);
      case "config" -> config(member.configuration());
      case "progress" -> progress(expectation, member);
      case "wanted" -> String.valueOf(member.snapshotRequests.size());
      case "unapplied" -> String.valueOf(member.unapplied());
      case "unsynced" -> String.valueOf(member.unsynced());
      default -> throw new IllegalArgumentException("unknown fact: " + expectation);
    };
  }

  private static EntryId lastEntryId(ScriptedMember member) {
    List<EntryId> ids = CoreProbe.ids(member.core());
    return ids.isEmpty() ? CoreProbe.base(member.core()) : ids.getLast();
  }

  private static String role(RoleKind role) {
    return role.name().toLowerCase(Locale.ROOT).replace("_", "");
  }

  private static String nameOf(Optional<MemberId> member) {
    return member.map(String::valueOf).orElse("nobody");
  }

  private static String joined(Collection<?> parts) {
    return parts.stream().map(String::valueOf).collect(Collectors.joining(" "));
  }

  /// The payloads applied by the state machine, excluding new leaders' empty entries.
  private String state(ScriptedMember member) {
    return world.invariantChecker.appliedBy(member.id).values().stream()
        .filter(entry -> entry.kind() == EntryKind.NORMAL && !entry.payload().isEmpty())
        .map(entry -> entry.payload().toStringUtf8())
        .collect(Collectors.joining(" "));
  }

  private static String config(Configuration config) {
    StringBuilder text = new StringBuilder("(" + joined(config.voters()) + ")");
    if (config.isJoint()) {
      text.append("&&(").append(joined(config.outgoing())).append(")");
    }
    if (!config.learners().isEmpty()) {
      text.append(" learners=").append(joined(config.learners()).replace(' ', ','));
    }
    if (!config.learnersNext().isEmpty()) {
      text.append(" next=").append(joined(config.learnersNext()).replace(' ', ','));
    }
    return config.autoLeave() ? text + " auto" : text.toString();
  }

  /// Formats only the progress fields named in the assertion.
  private static String progress(ScenarioLine expectation, ScriptedMember leader) {
    PeerProgress known = leader.core().progress().get(expectation.member(2));
    if (known == null) {
      return "unknown";
    }
    Map<String, String> parts = new TreeMap<>();
    parts.put("mode", known.mode().name().toLowerCase(Locale.ROOT));
    parts.put("match", String.valueOf(known.matchIndex()));
    parts.put("next", String.valueOf(known.nextIndex()));
    parts.put("inflight", String.valueOf(known.inFlight()));
    parts.put("paused", known.isPaused() ? "yes" : "no");
    parts.put("active", known.isRecentlyActive() ? "yes" : "no");
    parts.keySet().retainAll(expectation.named().keySet());
    return sorted(parts);
  }

  private static String sorted(Map<String, String> parts) {
    return new TreeMap<>(parts).toString();
  }
}
