package io.kvorum.raft.scenario;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Messages in flight, with a queue for each link. Messages sent over a cut link are dropped.
final class Network {
  private final NavigableMap<Link, List<Envelope>> queues = new TreeMap<>();
  private final Set<Link> cut = new TreeSet<>();
  private final Map<String, Long> sent = new TreeMap<>();

  void send(Envelope envelope) {
    Link link = new Link(envelope.from(), envelope.to());
    sent.merge(link + " " + MessageSyntax.kind(envelope), 1L, Long::sum);
    if (!cut.contains(link)) {
      queue(link).add(envelope);
    }
  }

  /// How many messages of this kind were ever sent over `link`.
  long sentCount(Link link, String kind) {
    return sent.getOrDefault(link + " " + kind, 0L);
  }

  List<Link> busyLinks() {
    return queues.entrySet().stream()
        .filter(entry -> !entry.getValue().isEmpty())
        .map(Map.Entry::getKey)
        .toList();
  }

  /// The messages in flight on `link`, the oldest first. The list may be edited.
  List<Envelope> queue(Link link) {
    return queues.computeIfAbsent(link, _ -> new ArrayList<>());
  }

  boolean isCut(Link link) {
    return cut.contains(link);
  }

  /// Cuts a directed link and drops its in-flight messages.
  void cut(Link link) {
    cut.add(link);
    queue(link).clear();
  }

  void heal() {
    cut.clear();
  }

  void heal(Link link) {
    cut.remove(link);
  }

  /// Drops all in-flight messages to `member`.
  void dropMessagesTo(MemberId member) {
    queues.forEach((link, queue) -> {
      if (link.to().equals(member)) {
        queue.clear();
      }
    });
  }
}
