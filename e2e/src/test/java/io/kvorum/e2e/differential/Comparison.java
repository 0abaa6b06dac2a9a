package io.kvorum.e2e.differential;

import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.mvcc.Event;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// Compares the results of two servers.
final class Comparison {
  private Comparison() {}

  /// Describes the difference between two results to a command, or returns empty if they match.
  static Optional<String> ofResults(Command command, RpcResult reference, RpcResult subject) {
    RpcResult expected = ResultNormalizer.of(command, reference);
    RpcResult actual = ResultNormalizer.of(command, subject);
    if (expected.equals(actual)) {
      return Optional.empty();
    }
    if (expected instanceof RpcResult.Success(LeaseTimeToLiveResponse left)
        && actual instanceof RpcResult.Success(LeaseTimeToLiveResponse right)
        && Math.abs(left.getTTL() - right.getTTL()) <= 1
        && Math.min(left.getTTL(), right.getTTL()) > 0
        && left.equals(right.toBuilder().setTTL(left.getTTL()).build())) {
      return Optional.empty(); // the servers read their clocks at slightly different times
    }
    return Optional.of(expected.line() + "\n  !=  " + actual.line());
  }

  /// Describes the difference between the watch events received from two servers.
  static Optional<String> ofEvents(
      NavigableMap<String, List<Event>> reference, NavigableMap<String, List<Event>> subject) {
    if (!reference.keySet().equals(subject.keySet())) {
      return Optional.of("watchers " + reference.keySet() + "\n  !=  " + subject.keySet());
    }
    for (var watcher : reference.entrySet()) {
      List<Event> expected = watcher.getValue();
      List<Event> actual = subject.getOrDefault(watcher.getKey(), List.of());
      int same = 0;
      while (same < Math.min(expected.size(), actual.size())
          && expected.get(same).equals(actual.get(same))) {
        same++;
      }
      if (same < Math.max(expected.size(), actual.size())) {
        return Optional.of(
            watcher.getKey()
                + ", event "
                + same
                + ":\n"
                + eventAt(expected, same)
                + "\n  !=\n"
                + eventAt(actual, same));
      }
    }
    return Optional.empty();
  }

  private static String eventAt(List<Event> events, int index) {
    return index < events.size() ? RpcResult.abbreviate(events.get(index).toString()) : "(none)";
  }
}
