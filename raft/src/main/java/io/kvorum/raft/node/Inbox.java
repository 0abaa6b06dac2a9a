package io.kvorum.raft.node;

import io.kvorum.raft.Input;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The multi-producer, single-consumer input queue of the `raft` thread. The consumer drains all
/// inputs in one batch and parks while the queue is empty.
///
/// Inputs are pushed onto a linked stack with a single compare-and-set. The consumer swaps in an
/// empty stack and reverses the old one. Each node carries the running totals of the nodes below
/// it, so the limits are exact without a second shared counter.
///
/// Before parking, the consumer replaces the empty stack with a sentinel, so only the first
/// producer to push onto it has to unpark the consumer. A producer that is about to add more inputs
/// can defer the wakeup by flagging its node, in which case the next producer wakes the consumer.
@SuppressWarnings("ReferenceEquality") // nodes are compared by identity
final class Inbox {
  private static final class Node {
    final Input input;
    // Null at the end of the list. An Optional would cost an extra allocation per input.
    @Nullable Node next;
    int entries;
    long bytes;
    boolean isParked; // the consumer is parked and has not been woken yet

    Node(Input input) {
      this.input = input;
    }
  }

  private static final Node EMPTY = new Node(new Input.Tick());
  private static final Node PARKED = new Node(new Input.Tick());

  static {
    PARKED.isParked = true;
  }

  private final AtomicReference<Node> top = new AtomicReference<>(EMPTY);
  private final int maxEntries;
  private final long maxBytes;
  private volatile @Nullable Thread consumer; // null until attach()

  Inbox(int maxEntries, long maxBytes) {
    this.maxEntries = maxEntries;
    this.maxBytes = maxBytes;
  }

  /// Registers the calling thread as the consumer.
  void attach() {
    consumer = Thread.currentThread();
  }

  /// When a new input wakes a parked consumer.
  enum Wakeup {
    IMMEDIATE,
    /// The caller will call [#wakeIfParked].
    DEFERRED
  }

  /// Adds an input, or returns false if the inbox is full. The last input can exceed the limits, so
  /// an empty inbox accepts an input of any size.
  boolean offer(Input input, int payloadBytes, Wakeup wakeup) {
    Node node = new Node(input);
    while (true) {
      Node previous = top.get();
      if (previous.entries >= maxEntries || previous.bytes >= maxBytes) {
        return false;
      }
      if (push(node, previous, 1, payloadBytes, wakeup)) {
        return true;
      }
    }
  }

  /// Adds an input that must not be dropped, bypassing the limits. There is at most one such input
  /// per in-flight write or batch of entries.
  void put(Input input) {
    Node node = new Node(input);
    while (!push(node, top.get(), 0, 0, Wakeup.IMMEDIATE)) {
      Thread.onSpinWait();
    }
  }

  private boolean push(Node node, Node previous, int entries, int payloadBytes, Wakeup wakeup) {
    node.next = previous;
    node.entries = previous.entries + entries;
    node.bytes = previous.bytes + payloadBytes;
    node.isParked = previous.isParked && wakeup == Wakeup.DEFERRED;
    if (!top.compareAndSet(previous, node)) {
      return false;
    }
    if (previous.isParked && wakeup == Wakeup.IMMEDIATE) {
      wake();
    }
    return true;
  }

  /// Wakes the consumer if it is still parked after an input was added with [Wakeup#DEFERRED].
  void wakeIfParked() {
    Node head = top.get();
    if (head != PARKED && head.isParked) {
      wake();
    }
  }

  /// Wakes the consumer. If it is not parked, its next wait returns immediately.
  void wake() {
    LockSupport.unpark(consumer);
  }

  /// Passes all queued inputs to `handler` in FIFO order. Must be called by the consumer thread.
  void drain(Consumer<Input> handler) {
    Node node = reverse(top.getAndSet(EMPTY));
    while (node != null) {
      handler.accept(node.input);
      node = node.next;
    }
  }

  /// Parks until an input is added or `nanos` elapse; can return spuriously. Must be called by the
  /// consumer thread.
  void await(long nanos) {
    if (top.compareAndSet(EMPTY, PARKED)) {
      LockSupport.parkNanos(this, nanos);
    }
  }

  private static @Nullable Node reverse(Node head) {
    Node reversed = null;
    Node node = head;
    while (node != null && node != EMPTY && node != PARKED) {
      Node next = node.next;
      node.next = reversed;
      reversed = node;
      node = next;
    }
    return reversed;
  }
}
