package io.kvorum.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Records transport events and lets tests wait for them.
final class RecordingPeerListener implements PeerListener {
  private static final long TIMEOUT_SECONDS = 60;

  /// Everything that was reported, except bytes and drops.
  final List<String> events = new CopyOnWriteArrayList<>();

  final AtomicLong sentBytes = new AtomicLong();
  final AtomicLong receivedBytes = new AtomicLong();
  final AtomicLong roundTripNanos = new AtomicLong();
  final AtomicLong droppedOutgoing = new AtomicLong();
  private final BlockingQueue<String> unconsumed = new LinkedBlockingQueue<>();

  private void add(String event) {
    events.add(event);
    unconsumed.add(event);
  }

  /// Waits for this event, and skips others before it.
  void await(String event) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    String next;
    do {
      next = unconsumed.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    } while (next != null && !next.equals(event));
    assertThat(next).as("reported so far: %s", events).isEqualTo(event);
  }

  long count(String event) {
    return events.stream().filter(event::equals).count();
  }

  @Override
  public void onUnreachable(MemberId peer) {
    add("unreachable " + peer);
  }

  @Override
  public void onPeerDown(MemberId peer) {
    add("gone " + peer);
  }

  @Override
  public void onRemoved(MemberId by, Set<MemberId> voters) {
    add("removed by " + by + " of " + voters);
  }

  @Override
  public void onPeerApplied(EntryId entry) {
    if (entry.index() > 0) {
      add("a peer applied " + entry);
    }
  }

  @Override
  public void onRejectedAsStale(MemberId peer) {
    add("stale according to " + peer);
  }

  @Override
  public void onIntroductionIgnored() {
    add("ignored an introduction");
  }

  @Override
  public void onFailure(Throwable cause) {
    add("failed");
  }

  @Override
  public void onConnected(MemberId peer, Direction direction) {
    add("connected " + peer + " " + direction);
  }

  @Override
  public void onDisconnected(MemberId peer, Direction direction) {
    add("disconnected " + peer + " " + direction);
  }

  @Override
  public void onConnectFailed(MemberId peer) {
    add("failed to connect " + peer);
  }

  @Override
  public void onBytesSent(MemberId peer, long bytes) {
    sentBytes.addAndGet(bytes);
  }

  @Override
  public void onBytesReceived(MemberId peer, long bytes) {
    receivedBytes.addAndGet(bytes);
  }

  @Override
  public void onRoundTrip(MemberId peer, long nanos) {
    roundTripNanos.set(nanos);
    add("round trip " + peer);
  }

  @Override
  public void onOutgoingDropped(MemberId peer) {
    droppedOutgoing.incrementAndGet();
  }

  @Override
  public void onIncomingDropped(MemberId peer) {
    add("dropped from " + peer);
  }

  @Override
  public void onConnectionRejected(String reason) {
    add("refused: " + reason);
  }
}
