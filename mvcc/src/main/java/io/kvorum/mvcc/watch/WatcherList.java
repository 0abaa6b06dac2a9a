package io.kvorum.mvcc.watch;

import io.kvorum.common.Invariant;
import io.kvorum.mvcc.KeyRange;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The watchers of one key or range in an index, in insertion order. Implemented as a circular
/// doubly linked list, with constant-time removal through a [Link].
final class WatcherList {
  private final KeyRange range;
  private final Link sentinel = new Link(this);

  WatcherList(KeyRange range) {
    this.range = range;
  }

  KeyRange range() {
    return range;
  }

  boolean isEmpty() {
    return sentinel.next == sentinel;
  }

  Link add(Watcher watcher) {
    return new Link(this, watcher, sentinel);
  }

  /// Passes each watcher to `action`, which must not modify the list.
  void forEach(Consumer<Watcher> action) {
    for (Link link = sentinel.next; link.watcher != null; link = link.next) {
      action.accept(link.watcher);
    }
  }

  /// Appends watchers to `result` until it has `limit` of them.
  void collect(List<Watcher> result, int limit) {
    for (Link link = sentinel.next;
        link.watcher != null && result.size() < limit;
        link = link.next) {
      result.add(link.watcher);
    }
  }

  /// A list node.
  static final class Link {
    private final WatcherList list;
    // Null for the sentinel node.
    private final @Nullable Watcher watcher;
    private Link previous;
    private Link next;

    private Link(WatcherList list) {
      this.list = list;
      this.watcher = null;
      this.previous = this;
      this.next = this;
    }

    private Link(WatcherList list, Watcher watcher, Link sentinel) {
      this.list = list;
      this.watcher = watcher;
      this.previous = sentinel.previous;
      this.next = sentinel;
      previous.next = this;
      sentinel.previous = this;
    }

    WatcherList list() {
      return list;
    }

    void remove() {
      Invariant.check(previous.next == this, "watcher unlinked twice");
      previous.next = next;
      next.previous = previous;
    }
  }
}
