package io.kvorum.replica.maintenance;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Records what this member has done without being asked, for the log, the metrics and the Doctor
/// call (decision 11). It keeps a count and the latest action of each kind. Thread-safe.
public final class AutomaticActions {
  private static final Logger log = LoggerFactory.getLogger(AutomaticActions.class);

  private final LongSupplier nanoClock;
  private final ConcurrentNavigableMap<Kind, Summary> summaries = new ConcurrentSkipListMap<>();

  /// The kinds of action, which spec/admin.md §6 lists.
  public enum Kind {
    DIRECTORY_QUARANTINE,
    DISK_FULL_TRANSFER,
    DISK_FULL_REJECT,
    DISK_FULL_RESUME,
    MEMBER_PROMOTE,
    MEMBER_REPLACE,
    NOSPACE_DISARM,
    PRIORITY_TRANSFER,
    STORE_REPAIR;

    /// Returns the name that appears in the log and in metrics.
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// The actions of one kind since the member started.
  public record Summary(long count, long latestNanos, String latestDescription) {}

  public AutomaticActions(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /// Records an action that has taken effect.
  ///
  /// @param description completes a sentence whose subject is this member, without the period:
  ///   "compacted the history up to revision 7". Any user can read it
  public void record(Kind kind, String description) {
    long nowNanos = nanoClock.getAsLong();
    summaries.merge(
        kind,
        new Summary(1, nowNanos, description),
        (earlier, first) -> new Summary(earlier.count() + 1, nowNanos, description));
    log.atInfo()
        .addKeyValue("action", kind.label())
        .addKeyValue("description", description)
        .log("took an automatic action");
  }

  public long count(Kind kind) {
    Summary summary = summaries.get(kind);
    return summary == null ? 0 : summary.count();
  }

  /// Returns a summary for each kind of action that has been taken.
  public List<Summary> summaries() {
    return List.copyOf(summaries.values());
  }
}
