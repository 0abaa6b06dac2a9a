package io.kvorum.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Records node events in order.
final class RecordingListener implements RaftListener {
  sealed interface Event {
    record Committed(Entry entry) implements Event {}

    record ReadReady(long token, long index) implements Event {}

    record ReadAborted(long token) implements Event {}

    record Rejected(long token, ProposalRejection rejection) implements Event {}

    record StatusChanged(RaftStatus status) implements Event {}

    record Install(SnapshotMetadata marker) implements Event {}

    record SnapshotRequested(SnapshotRequest request) implements Event {}

    record Offered(Envelope offer) implements Event {}

    record HeartbeatDelayed(long nanos) implements Event {}

    record Failed(Throwable cause) implements Event {}
  }

  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();

  /// Returns the next event of this type, skipping others. Fails on timeout.
  <E extends Event> E next(Class<E> type) throws InterruptedException {
    while (true) {
      Event event = events.poll(20, TimeUnit.SECONDS);
      assertThat(event).as("timed out waiting for %s", type.getSimpleName()).isNotNull();
      if (type.isInstance(event)) {
        return type.cast(event);
      }
    }
  }

  List<Event> remaining() {
    List<Event> rest = new ArrayList<>();
    events.drainTo(rest);
    return rest;
  }

  @Override
  public void onCommitted(List<Entry> entries) {
    entries.forEach(entry -> events.add(new Event.Committed(entry)));
  }

  @Override
  public void onInstallSnapshot(SnapshotMetadata marker) {
    events.add(new Event.Install(marker));
  }

  @Override
  public void onSnapshotRequested(SnapshotRequest request) {
    events.add(new Event.SnapshotRequested(request));
  }

  @Override
  public void onSnapshotOffered(Envelope offer) {
    events.add(new Event.Offered(offer));
  }

  @Override
  public void onReadIndexReady(long token, long index) {
    events.add(new Event.ReadReady(token, index));
  }

  @Override
  public void onReadIndexAborted(long token) {
    events.add(new Event.ReadAborted(token));
  }

  @Override
  public void onProposalRejected(long token, ProposalRejection rejection) {
    events.add(new Event.Rejected(token, rejection));
  }

  @Override
  public void onStatusChanged(RaftStatus status) {
    events.add(new Event.StatusChanged(status));
  }

  @Override
  public void onHeartbeatDelayed(long nanos) {
    events.add(new Event.HeartbeatDelayed(nanos));
  }

  @Override
  public void onFailure(Throwable cause) {
    events.add(new Event.Failed(cause));
  }
}
