package io.kvorum.replica.apply;

import io.kvorum.mvcc.rocks.FlushGate;
import io.kvorum.raft.Entry;
import io.kvorum.replica.command.CommandCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Passes committed entries on to the applier, although this member's log may not have synced them
/// yet, and tells the store which ones it has (decision 35). A few commands wait for the log, and
/// so does everything after them. Raft bounds how much that is. Confined to the `peer` thread.
public final class ApplyAheadFilter {
  private final FlushGate flushes;
  private final Consumer<List<Entry>> applier;
  private final List<Entry> held = new ArrayList<>();
  private long durableIndex;

  public ApplyAheadFilter(FlushGate flushes, Consumer<List<Entry>> applier) {
    this.flushes = flushes;
    this.applier = applier;
  }

  public void onCommitted(List<Entry> entries) {
    held.addAll(entries);
    release();
  }

  /// Notes that the log has synced the committed entries up to `index`.
  public void onLogDurable(long index) {
    durableIndex = index;
    flushes.onLogDurable(index);
    release();
  }

  private void release() {
    int count = 0;
    while (count < held.size()
        && (held.get(count).index() <= durableIndex || !needsOwnLog(held.get(count)))) {
      count++;
    }
    if (count > 0) {
      List<Entry> released = List.copyOf(held.subList(0, count));
      held.subList(0, count).clear();
      flushes.beforeApplying(released.getLast().index());
      applier.accept(released);
    }
  }

  /// After a restart, a member searches its log for changes of users and roles, which a standby's
  /// step can be too, and admits nobody until it has applied them. A purge erases the part of the
  /// log that has been written, which must include all earlier entries.
  private static boolean needsOwnLog(Entry entry) {
    return switch (CommandCodec.peekType(entry.payload())) {
      case AUTH_CHANGE, STANDBY_STEP, PURGE -> true;
      default -> false;
    };
  }
}
