package io.kvorum.raft;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/// Messages that promise something durable, held back until storage has completed the state that
/// they depend on (spec/raft.md §3.2, raft-A3). They are sent in the order in which they came.
///
/// A message waits for the command that contains the newest state at the time the message was
/// written. If that state is overwritten before it is durable, the message waits for the command
/// that overwrites it. What is durable when a message leaves is therefore never older than what the
/// message says.
final class HeldMessages {
  /// Only a stalled disk reaches this limit. The oldest message is then dropped, which is as safe
  /// as losing it in the network (raft-H6).
  static final int MAX_MESSAGES = 4096;

  private static final long NOT_YET_WRITTEN = Long.MAX_VALUE;

  private static final class Held {
    final Envelope envelope;
    long index;
    long sequence;

    Held(Envelope envelope, long index, long sequence) {
      this.envelope = envelope;
      this.index = index;
      this.sequence = sequence;
    }
  }

  private final Deque<Held> held = new ArrayDeque<>();

  /// Holds `envelope` until the next command that contains the log up to `index` completes.
  void holdUntilWritten(Envelope envelope, long index) {
    add(new Held(envelope, index, NOT_YET_WRITTEN));
  }

  /// Holds `envelope` until the outstanding command `sequence` completes.
  void holdUntilCompleted(Envelope envelope, long sequence) {
    add(new Held(envelope, 0, sequence));
  }

  private void add(Held message) {
    if (held.size() == MAX_MESSAGES) {
      held.removeFirst();
    }
    held.addLast(message);
  }

  /// The log was truncated and ends with `index` now.
  void truncatedTo(long index) {
    for (Held message : held) {
      message.index = Math.min(message.index, index);
    }
  }

  /// The command `sequence` contains the ballot, and the log up to `writtenIndex`.
  void written(long sequence, long writtenIndex) {
    for (Iterator<Held> newest = held.descendingIterator(); newest.hasNext(); ) {
      Held message = newest.next();
      if (message.sequence != NOT_YET_WRITTEN) {
        return;
      }
      if (message.index <= writtenIndex) {
        message.sequence = sequence;
      }
    }
  }

  /// The messages that wait for command `sequence`.
  List<Envelope> restingOn(long sequence) {
    return held.stream()
        .filter(message -> message.sequence == sequence)
        .map(message -> message.envelope)
        .toList();
  }

  /// Passes on the messages that wait for commands up to `completedSequence`.
  void release(long completedSequence, Consumer<Envelope> receiver) {
    while (!held.isEmpty() && held.getFirst().sequence <= completedSequence) {
      receiver.accept(held.removeFirst().envelope);
    }
  }
}
