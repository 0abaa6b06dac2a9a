package io.kvorum.server.inspect;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RevisionTime;
import java.time.Instant;
import java.util.Optional;

/// Converts between the revisions of a pinned state and their times (spec/admin.md §1).
///
/// @param startMillis when this member started
/// @param nowMillis the time that ages are measured from
record Timeline(ReadTxn txn, long startMillis, long nowMillis) {
  /// Returns the oldest revision that can be read.
  long oldest() {
    return Math.min(Math.max(1, txn.compactedRevision()), txn.currentRevision());
  }

  /// Returns the selected revision, or the current one if the selector is empty.
  ///
  /// @throws StatusRuntimeException if that revision is not available
  long resolve(RevisionSelector selector) {
    return switch (selector.getSelectorCase()) {
      case SELECTOR_NOT_SET -> txn.currentRevision();
      case REVISION -> checkAvailable(selector.getRevision());
      case TIME_MILLIS -> revisionAt(selector.getTimeMillis());
      case AGE_MILLIS -> revisionAt(nowMillis - checkAge(selector.getAgeMillis()));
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

  private static long checkAge(long ageMillis) {
    if (ageMillis < 0) {
      throw Scan.invalid("the age is negative");
    }
    return ageMillis;
  }

  /// Searches for the last revision that is not later than a time. Times never decrease, and the
  /// revisions without one come first (mvcc-T1). They were created or restored at an unknown time
  /// before this member started. From then on, the last of them was current until its successor.
  private long revisionAt(long timeMillis) {
    long low = oldest() - 1;
    long high = txn.currentRevision();
    while (low < high) {
      long middle = high - (high - low) / 2;
      if (info(middle).getTimeMillis() <= timeMillis) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    if (low < oldest() || (timeMillis < startMillis && metadata(low).isEmpty())) {
      throw outOfRange("no revision is known for " + Instant.ofEpochMilli(timeMillis));
    }
    return low;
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
    RevisionInfo.Builder info = RevisionInfo.newBuilder().setRevision(revision);
    metadata(revision)
        .ifPresent(
            metadata ->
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
