package io.kvorum.raft;

import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// A batch of work that the caller must perform on behalf of the core, in component order. Draining
/// without new input returns [#EMPTY].
///
/// Votes and append replies acknowledge durable state, so the core holds them until the storage
/// command they depend on completes. Everything in `messages` can therefore be sent immediately, in
/// parallel with `persist` (raft-A3, raft-A4). In particular, a leader's appends do not wait for
/// its own disk.
///
/// @param persist the next storage command; the caller reports its completion as an input
/// @param install a snapshot that this member has accepted and persisted. The state machine must
///   install it before applying anything in `committed`, and report its index as applied
/// @param snapshotRequests followers that need entries that were already compacted. The caller
///   responds with `Input.SnapshotReady` once a snapshot is available; otherwise the core repeats
///   the request later (raft-S1)
/// @param logReads reads of durable entries, which must not run on the `peer` thread
/// @param committed entries to apply, in index order. Each is delivered once per incarnation, and
///   unless the options say otherwise, only after it is durable locally (raft-R12)
/// @param compactLogTo the index, inclusive, up to which the log can be compacted
/// @param roleChange the current role, term and leader, if any of them changed
public record Ready(
    List<Envelope> messages,
    Optional<Persist> persist,
    Optional<SnapshotMetadata> install,
    List<SnapshotRequest> snapshotRequests,
    List<LogRead> logReads,
    List<Entry> committed,
    List<ReadIndexResult> reads,
    List<RejectedProposal> rejections,
    OptionalLong compactLogTo,
    Optional<RoleChange> roleChange) {
  public static final Ready EMPTY =
      new Ready(
          List.of(),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          OptionalLong.empty(),
          Optional.empty());

  public Ready {
    messages = List.copyOf(messages);
    snapshotRequests = List.copyOf(snapshotRequests);
    logReads = List.copyOf(logReads);
    committed = List.copyOf(committed);
    reads = List.copyOf(reads);
    rejections = List.copyOf(rejections);
  }

  public boolean isEmpty() {
    return messages.isEmpty()
        && persist.isEmpty()
        && install.isEmpty()
        && snapshotRequests.isEmpty()
        && logReads.isEmpty()
        && committed.isEmpty()
        && reads.isEmpty()
        && rejections.isEmpty()
        && compactLogTo.isEmpty()
        && roleChange.isEmpty();
  }

  /// A request to read entries that a follower needs but that are no longer in memory. The caller
  /// completes each request with `Input.LogReadCompleted`, in any order.
  ///
  /// @param term the term of the requesting leader
  /// @param maxBytes the payload limit; at least one entry is always read
  public record LogRead(
      MemberId follower, long term, long fromIndex, long toIndex, long maxBytes) {}

  /// A request for a snapshot, because `peer` needs entries that were already compacted.
  ///
  /// @param minIndex the lowest snapshot index that leaves no gap before the retained log
  public record SnapshotRequest(MemberId peer, long term, long minIndex) {}

  /// The result of a read index request.
  public sealed interface ReadIndexResult {
    long token();

    /// The read can be served once `index` is applied.
    record Confirmed(long token, long index) implements ReadIndexResult {}

    /// Leadership could not be confirmed; the read must not be served.
    record Aborted(long token) implements ReadIndexResult {}
  }

  public record RejectedProposal(long token, ProposalRejection rejection) {}

  public record RoleChange(RoleKind role, long term, Optional<MemberId> leader) {}
}
