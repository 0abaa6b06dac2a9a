package io.kvorum.replica.proposal;

import io.kvorum.replica.command.ApplyResult;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/// The transactions that have timed out, but can still be applied. A `Lock` call needs the result
/// of its own, to remove a key that would hold the lock for nobody (decision 15).
///
/// A result that never arrives is harmless, so the oldest transaction is forgotten at the limit.
/// Thread-safe.
final class LateResults {
  /// Only proposals that were in flight when a quorum was lost get here. Later ones are parked, and
  /// fail without having been applied.
  private static final int MAX_TRANSACTIONS = 4_096;

  private record Awaited(long term, CompletableFuture<ApplyResult> result) {}

  private final SequencedMap<Long, Awaited> byToken = new LinkedHashMap<>();

  /// Returns a future for the result.
  ///
  /// @param term the only term in which the transaction can have become an entry
  synchronized CompletableFuture<ApplyResult> add(long token, long term) {
    if (byToken.size() == MAX_TRANSACTIONS) {
      byToken.pollFirstEntry();
    }
    Awaited awaited = new Awaited(term, new CompletableFuture<>());
    byToken.put(token, awaited);
    return awaited.result();
  }

  synchronized boolean contains(long token) {
    return byToken.containsKey(token);
  }

  synchronized Optional<CompletableFuture<ApplyResult>> remove(long token) {
    return Optional.ofNullable(byToken.remove(token)).map(Awaited::result);
  }

  /// Forgets the transactions that were lost with an earlier term.
  synchronized void onTermApplied(long term) {
    byToken.values().removeIf(awaited -> awaited.term() < term);
  }
}
