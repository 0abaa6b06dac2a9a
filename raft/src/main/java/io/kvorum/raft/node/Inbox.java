package io.kvorum.raft.node;

import io.kvorum.raft.Input;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The multi-producer, single-consumer input queue of a [RaftNode]. The consumer drains all inputs
/// in one batch.
///
/// Inputs are pushed onto a linked stack with a single compare-and-set. The consumer swaps in an
/// empty stack and reverses the old one. Each node carries the running totals of the nodes below
/// it, so the limits are exact without a second shared counter.
@SuppressWarnings("ReferenceEquality") // nodes are compared by identity
final class Inbox {
  private static final class Node {
    final Input input;
    // Null at the end of the list. An Optional would cost an extra allocation per input.
    @Nullable Node next;
    int entries;
    long bytes;

    Node(Input input) {
      this.input = input;
    }
  }

  private static final Node EMPTY = new Node(new Input.Tick());

  private final AtomicReference<Node> top = new AtomicReference<>(EMPTY);
  private final int maxEntries;
  private final long maxBytes;

  Inbox(int maxEntries, long maxBytes) {
    this.maxEntries = maxEntries;
    this.maxBytes = maxBytes;
  }

  /// Adds an input, or returns false if the inbox is full. The last input can exceed the limits, so
  /// an empty inbox accepts an input of any size.
  boolean offer(Input input, int payloadBytes) {
    Node node = new Node(input);
    while (true) {
      Node previous = top.get();
      if (previous.entries >= maxEntries || previous.bytes >= maxBytes) {
        return false;
      }
      if (push(node, previous, 1, payloadBytes)) {
        return true;
      }
    }
  }

  /// Adds an input that must not be dropped, bypassing the limits. There is at most one such input
  /// per in-flight write or batch of entries.
  void put(Input input) {
    Node node = new Node(input);
    while (!push(node, top.get(), 0, 0)) {
      Thread.onSpinWait();
    }
  }

  private boolean push(Node node, Node previous, int entries, int payloadBytes) {
    node.next = previous;
    node.entries = previous.entries + entries;
    node.bytes = previous.bytes + payloadBytes;
    return top.compareAndSet(previous, node);
  }

  boolean isEmpty() {
    return top.get() == EMPTY;
  }

  /// Passes all queued inputs to `handler` in FIFO order. Must be called by the consumer thread.
  void drain(Consumer<Input> handler) {
    Node node = reverse(top.getAndSet(EMPTY));
    while (node != null) {
      handler.accept(node.input);
      node = node.next;
    }
  }

  private static @Nullable Node reverse(Node head) {
    Node reversed = null;
    Node node = head;
    while (node != null && node != EMPTY) {
      Node next = node.next;
      node.next = reversed;
      reversed = node;
      node = next;
    }
    return reversed;
  }
}
