package io.kvorum.admin.inspect;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RevisionTime;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.LongStream;

/// Converts between revisions and times, for the state that one transaction sees (spec/admin.md
/// §1).
///
/// A time selects the last revision that is not later. That would be a binary search, but each
/// revision gets its time from the member that proposed it, so one wrong clock puts the times out
/// of order. A rollback to the wrong revision would undo too much or too little. The resolver
/// therefore refuses a time for which the recorded times contradict each other.
///
/// The store records the latest revision at which the time decreased (mvcc-T1). From there on, the
/// times are in order, and are searched by bisection. The revisions before it are read one by one.
/// For example, with times in seconds:
///
/// ```
/// revision    2     3     4     5     6
/// time        10    40    20    21    50
///             unordered | ordered
/// ```
///
/// - 45 selects revision 5. Every revision up to it is earlier, and every one after it is later.
/// - 30 is refused. Bisection finds revision 5, but that includes revision 3, which is dated 40.
/// - 15 is refused. The search finds revision 2, but revision 3 precedes one that is dated 20, so
///   it may really have been written before 15.
///
/// A recorded time that is still in the future is known to be wrong, so it contradicts nothing. It
/// affects only a search that ends right before its revision, which could have been written on
/// either side of the wanted time.
final class RevisionResolver {
  /// The number of revisions before the latest decrease in time that are read one by one. A time
  /// that would select an older one is refused. A much larger limit would make a single step read
  /// for seconds, and a much smaller one would let one wrong clock put recent history out of reach.
  private static final long MAX_UNORDERED_REVISIONS = 100_000;

  private final ReadTxn txn;
  private final long startMillis;
  private final long nowMillis;
  private final boolean hasClockDrift;

  /// Caches the times of the revisions before the latest decrease, newest first, because one call
  /// can resolve many selectors.
  private long[] unorderedTimes = {};

  /// @param startMillis when this member started
  /// @param nowMillis the time that ages are measured from
  /// @param hasClockDrift whether this member's clock disagrees with those of its peers
  RevisionResolver(ReadTxn txn, long startMillis, long nowMillis, boolean hasClockDrift) {
    this.txn = txn;
    this.startMillis = startMillis;
    this.nowMillis = nowMillis;
    this.hasClockDrift = hasClockDrift;
  }

  /// Returns the oldest revision that can be read.
  long oldest() {
    return Math.min(Math.max(1, txn.retainedRevision()), txn.currentRevision());
  }

  /// Returns the selected revision, or the current one if the selector is empty. A revision that a
  /// forced recovery has skipped stands for the last one before it.
  ///
  /// @throws StatusRuntimeException if that revision is not available
  long resolve(RevisionSelector selector) {
    return switch (selector.getSelectorCase()) {
      case SELECTOR_NOT_SET -> txn.currentRevision();
      case REVISION -> txn.lastUsedRevision(checkAvailable(selector.getRevision()));
      case TIME_MILLIS -> txn.lastUsedRevision(revisionAt(selector.getTimeMillis()));
      case AGE_MILLIS -> txn.lastUsedRevision(revisionAgo(selector.getAgeMillis()));
    };
  }

  /// Returns `revision`.
  ///
  /// @throws StatusRuntimeException if it is not available
  long checkAvailable(long revision) {
    if (revision < oldest() || revision > txn.currentRevision()) {
      throw unavailable(revision);
    }
    return revision;
  }

  private long revisionAgo(long ageMillis) {
    if (ageMillis < 0) {
      throw StoreScan.invalid("the age is negative");
    }
    if (hasClockDrift) {
      throw unreliable(
          nowMillis - ageMillis, "this member's clock differs from those of its peers");
    }
    return revisionAt(nowMillis - ageMillis);
  }

  /// Returns the last revision that is not later than a time.
  ///
  /// Revision 1 and the revisions that were restored from a backup have no time. They precede all
  /// others, and count as time 0 in the search. All that is known of restored revisions is that
  /// they existed when this member started, so the last of them is selected only by a time since
  /// then. Revision 1, the empty store, is selected by any time before the first write.
  ///
  /// @throws StatusRuntimeException if the time precedes the history, or cannot be resolved
  ///   reliably
  private long revisionAt(long wantedMillis) {
    long timeMillis = Math.max(0, wantedMillis);
    long firstOrdered = Math.max(oldest(), txn.timeDecreaseRevision());
    long revision = searchOrdered(firstOrdered, timeMillis);
    if (revision < firstOrdered && firstOrdered > oldest()) {
      revision = searchUnordered(firstOrdered, timeMillis);
    }
    boolean isUnknown = revision > 1 && timeMillis < startMillis && metadata(revision).isEmpty();
    if (revision < oldest() || isUnknown) {
      throw outOfRange("no revision is known for " + Instant.ofEpochMilli(timeMillis));
    }
    if (revision < txn.currentRevision() && isInTheFuture(timeOf(revision + 1))) {
      throw unreliable(timeMillis, describe(revision + 1) + " is in the future");
    }
    long firstChecked = firstChecked(firstOrdered);
    for (long earlier = Math.min(revision, firstOrdered) - 1; earlier >= firstChecked; earlier--) {
      long earlierMillis = unorderedTimeOf(earlier);
      if (earlierMillis > timeMillis && !isInTheFuture(earlierMillis)) {
        throw outOfOrder(timeMillis, earlier, revision);
      }
    }
    return revision;
  }

  /// Bisects the revisions from `first` on, whose times do not decrease, for the last one that is
  /// not later than the time. Returns `first - 1` if they are all later.
  private long searchOrdered(long first, long timeMillis) {
    long low = first - 1;
    long high = txn.currentRevision();
    while (low < high) {
      long middle = high - (high - low) / 2;
      if (timeOf(middle) <= timeMillis) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /// Searches backward from `firstOrdered`, which is later than the time, for the last revision
  /// that is not. Returns the revision before the oldest if they are all later.
  ///
  /// @throws StatusRuntimeException if the revision after the result is dated later than one of its
  ///   successors, or if the search reaches [#MAX_UNORDERED_REVISIONS]
  private long searchUnordered(long firstOrdered, long timeMillis) {
    long earliest = firstOrdered; // of the revisions passed so far, the one dated earliest
    long earliestMillis = timeOf(earliest);
    long firstChecked = firstChecked(firstOrdered);
    for (long revision = firstOrdered - 1; revision >= firstChecked; revision--) {
      long millis = unorderedTimeOf(revision);
      if (millis <= timeMillis) {
        if (earliest != revision + 1) {
          throw outOfOrder(timeMillis, revision + 1, earliest);
        }
        return revision;
      }
      if (millis <= earliestMillis) {
        earliest = revision;
        earliestMillis = millis;
      }
    }
    if (firstChecked > oldest()) {
      throw outOfOrder(timeMillis, firstOrdered - 1, firstOrdered);
    }
    return firstChecked - 1;
  }

  /// Returns the oldest of the unordered revisions whose times are read.
  private long firstChecked(long firstOrdered) {
    return Math.max(oldest(), firstOrdered - MAX_UNORDERED_REVISIONS);
  }

  private long unorderedTimeOf(long revision) {
    long last = txn.timeDecreaseRevision() - 1;
    int index = Math.toIntExact(last - revision);
    if (index >= unorderedTimes.length) {
      long count = Math.max(index + 1L, last + 1 - firstChecked(last + 1));
      unorderedTimes = LongStream.range(0, count).map(back -> timeOf(last - back)).toArray();
    }
    return unorderedTimes[index];
  }

  private long timeOf(long revision) {
    return metadata(revision).map(RevisionMetadata::timeMillis).orElse(0L);
  }

  private boolean isInTheFuture(long timeMillis) {
    return timeMillis > nowMillis + RevisionMetadata.MAX_SKEW_MILLIS;
  }

  private StatusRuntimeException outOfOrder(long timeMillis, long first, long second) {
    return unreliable(timeMillis, describe(first) + " precedes " + describe(second));
  }

  private static StatusRuntimeException unreliable(long timeMillis, String reason) {
    return Status.FAILED_PRECONDITION
        .withDescription(
            "kvorum: %s cannot be resolved reliably, because %s; use a revision number, and check the clocks with `kvorum ctl doctor`"
                .formatted(Instant.ofEpochMilli(timeMillis), reason))
        .asRuntimeException();
  }

  /// Returns a revision with its time, which any user may see.
  RevisionTime time(long revision) {
    return RevisionTime.newBuilder()
        .setRevision(revision)
        .setTimeMillis(info(revision).getTimeMillis())
        .build();
  }

  /// Returns a revision with its time, principal and cause, as far as they are known.
  RevisionInfo info(long revision) {
    return info(revision, metadata(revision));
  }

  /// Describes the revision of a change. A put stores its own time, principal, and cause, so they
  /// are known even after its revision has been compacted.
  static RevisionInfo info(StoredVersion change) {
    return info(change.modRevision(), change.origin());
  }

  private static RevisionInfo info(long revision, Optional<RevisionMetadata> origin) {
    RevisionInfo.Builder info = RevisionInfo.newBuilder().setRevision(revision);
    origin.ifPresent(metadata ->
        info.setTimeMillis(metadata.timeMillis())
            .setPrincipal(metadata.user())
            .setCause(
                switch (metadata.cause()) {
                  case REQUEST -> RevisionInfo.Cause.REQUEST;
                  case INTERNAL -> RevisionInfo.Cause.INTERNAL;
                  case LEASE_EXPIRY -> RevisionInfo.Cause.LEASE_EXPIRY;
                }));
    return info.build();
  }

  private Optional<RevisionMetadata> metadata(long revision) {
    try {
      return txn.metadata(revision);
    } catch (RevisionOutOfRangeException e) {
      return Optional.empty();
    }
  }

  /// Returns the error for a revision that is compacted or in the future.
  StatusRuntimeException unavailable(long revision) {
    String reason =
        revision < 1 || revision > txn.currentRevision()
            ? " does not exist"
            : " has been compacted";
    return outOfRange("revision " + revision + reason);
  }

  private StatusRuntimeException outOfRange(String problem) {
    return Status.OUT_OF_RANGE
        .withDescription(
            "kvorum: "
                + problem
                + "; the history reaches from "
                + describe(oldest())
                + " to "
                + describe(txn.currentRevision()))
        .asRuntimeException();
  }

  private String describe(long revision) {
    return "revision "
        + revision
        + metadata(revision)
            .map(known -> " (" + Instant.ofEpochMilli(known.timeMillis()) + ")")
            .orElse(revision > 1 ? " (time unknown)" : "");
  }
}
