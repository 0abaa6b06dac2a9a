package io.kvorum.raft;

import io.kvorum.raft.Ready.LogRead;
import io.kvorum.raft.Ready.ReadIndexResult;
import io.kvorum.raft.Ready.RejectedProposal;
import io.kvorum.raft.Ready.RoleChange;
import io.kvorum.raft.Ready.SnapshotRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Accumulates the core's side effects until they are drained.
final class Effects {
  private final List<Envelope> messages = new ArrayList<>();
  private final List<SnapshotRequest> snapshotRequests = new ArrayList<>();
  private final List<LogRead> logReads = new ArrayList<>();
  private final List<ReadIndexResult> reads = new ArrayList<>();
  private final List<RejectedProposal> rejections = new ArrayList<>();
  private OptionalLong compactLogTo = OptionalLong.empty();
  private Optional<SnapshotMetadata> install = Optional.empty();

  void send(Envelope envelope) {
    messages.add(envelope);
  }

  void requestSnapshot(SnapshotRequest request) {
    snapshotRequests.add(request);
  }

  void install(SnapshotMetadata metadata) {
    install = Optional.of(metadata);
  }

  void readLog(LogRead read) {
    logReads.add(read);
  }

  void completeRead(ReadIndexResult result) {
    reads.add(result);
  }

  void reject(long token, ProposalRejection rejection) {
    rejections.add(new RejectedProposal(token, rejection));
  }

  void compactLogTo(long index) {
    compactLogTo = OptionalLong.of(index);
  }

  /// Drains all accumulated effects into a `Ready`.
  Ready drain(Optional<Persist> persist, List<Entry> committed, Optional<RoleChange> roleChange) {
    Ready ready =
        new Ready(
            messages,
            persist,
            install,
            snapshotRequests,
            logReads,
            committed,
            reads,
            rejections,
            compactLogTo,
            roleChange);
    messages.clear();
    install = Optional.empty();
    snapshotRequests.clear();
    logReads.clear();
    reads.clear();
    rejections.clear();
    compactLogTo = OptionalLong.empty();
    return ready.isEmpty() ? Ready.EMPTY : ready;
  }
}
