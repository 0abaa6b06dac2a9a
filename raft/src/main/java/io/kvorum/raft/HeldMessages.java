package io.kvorum.raft;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/// Holds outgoing messages until the state they acknowledge is durable (spec/raft.md §3.2,
/// raft-A3), then releases them in FIFO order.
///
/// A message waits for the storage command that covers the latest state at the time it was queued.
/// If that state is overwritten before it becomes durable, the message waits for the overwriting
/// command instead. The durable state is therefore never older than what a released message
/// reports.
final class HeldMessages {
  /// Only reached when the disk is stalled. The oldest message is then dropped, which is equivalent
  /// to losing it in the network (raft-H6).
  static final int MAX_MESSAGES = 4096;

  private static final long NOT_YET_WRITTEN = Long.MAX_VALUE;

  private static final class HeldMessage {
    final Envelope envelope;
    long index;
    long sequence;

    HeldMessage(Envelope envelope, long index, long sequence) {
      this.envelope = envelope;
      this.index = index;
      this.sequence = sequence;
    }
  }

  private final Deque<HeldMessage> held = new ArrayDeque<>();

  /// Holds `envelope` until the next command that covers the log up to `index` completes.
  void holdUntilWritten(Envelope envelope, long index) {
    add(new HeldMessage(envelope, index, NOT_YET_WRITTEN));
  }

  /// Holds `envelope` until the outstanding command `sequence` completes.
  void holdUntilCompleted(Envelope envelope, long sequence) {
    add(new HeldMessage(envelope, 0, sequence));
  }

  private void add(HeldMessage message) {
    if (held.size() == MAX_MESSAGES) {
      held.removeFirst();
    }
    held.addLast(message);
  }

  /// Handles a log truncation that leaves `index` as the last index.
  void onTruncated(long index) {
    for (HeldMessage message : held) {
      message.index = Math.min(message.index, index);
    }
  }

  /// Records that command `sequence` covers the term, the vote, and the log up to `writtenIndex`.
  void onWriteIssued(long sequence, long writtenIndex) {
    for (Iterator<HeldMessage> iterator = held.descendingIterator(); iterator.hasNext(); ) {
      HeldMessage message = iterator.next();
      if (message.sequence != NOT_YET_WRITTEN) {
        return;
      }
      if (message.index <= writtenIndex) {
        message.sequence = sequence;
      }
    }
  }

  /// The messages waiting for command `sequence`.
  List<Envelope> waitingFor(long sequence) {
    return held.stream()
        .filter(message -> message.sequence == sequence)
        .map(message -> message.envelope)
        .toList();
  }

  /// Releases the messages waiting for commands up to `completedSequence`.
  void release(long completedSequence, Consumer<Envelope> consumer) {
    while (!held.isEmpty() && held.getFirst().sequence <= completedSequence) {
      consumer.accept(held.removeFirst().envelope);
    }
  }
}
