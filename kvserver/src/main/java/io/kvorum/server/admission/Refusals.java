package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Records every time that a member protects itself at a client's expense, for the log, the
/// metrics, and `doctor` (decision 13). Thread-safe.
public final class Refusals {
  private static final Logger log = LoggerFactory.getLogger(Refusals.class);

  /// Under overload, there are thousands of refusals per second. Each reason is logged this often.
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private final Map<Reason, Tally> tallies = new EnumMap<>(Reason.class);

  /// Why a client was not served as it asked.
  public enum Reason {
    /// A call or a watcher was rejected, or a connection closed, because client memory is full.
    MEMORY,
    /// A call was rejected because it would have missed its deadline in a queue, or because the
    /// queue was full.
    OVERLOAD,
    /// A write was delayed, but not rejected, because the member is behind.
    THROTTLED,
    /// A large request was delayed for seconds because other clients held the memory, or a backup
    /// had to wait because the maximum number of backups were running.
    STARVED,
    /// A connection was refused or displaced at the connection limit.
    CONNECTIONS,
    /// A call or a connection was ended after a minute without progress.
    STALLED,
    /// A call was ended to free the memory or the disk space that it had pinned.
    PREEMPTED,
    /// A connection was closed for sending too many expensive HTTP/2 frames.
    FLOOD;

    /// Returns the name in log messages and metric labels.
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    private String logMessage() {
      return switch (this) {
        case THROTTLED -> "delayed a client's write";
        case STARVED -> "delayed a client's large message";
        default -> "refused a client";
      };
    }
  }

  /// The refusals for one reason since the process started.
  ///
  /// @param lastTenant the user or address that was refused most recently
  /// @param lastAge how long ago that was
  public record Summary(Reason reason, long count, String lastTenant, Duration lastAge) {}

  private static final class Tally {
    long count;
    Tenant lastTenant;
    long lastNanos;
    long loggedCount;
    long loggedNanos;

    Tally(Tenant tenant) {
      this.lastTenant = tenant;
    }
  }

  Refusals(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  void record(Reason reason, Tenant tenant) {
    long nowNanos = nanoClock.getAsLong();
    long unloggedCount;
    synchronized (this) {
      Tally tally = tallies.computeIfAbsent(reason, key -> new Tally(tenant));
      tally.count++;
      tally.lastTenant = tenant;
      tally.lastNanos = nowNanos;
      if (tally.loggedCount > 0 && nowNanos - tally.loggedNanos < LOG_INTERVAL.toNanos()) {
        return;
      }
      unloggedCount = tally.count - tally.loggedCount;
      tally.loggedCount = tally.count;
      tally.loggedNanos = nowNanos;
    }
    log.atWarn()
        .addKeyValue("reason", reason.label())
        .addKeyValue("client", tenant)
        .addKeyValue("count", unloggedCount)
        .log(reason.logMessage());
  }

  public synchronized long count(Reason reason) {
    Tally tally = tallies.get(reason);
    return tally == null ? 0 : tally.count;
  }

  /// Returns a summary for each reason that has occurred.
  public synchronized List<Summary> summaries() {
    long nowNanos = nanoClock.getAsLong();
    return tallies.entrySet().stream()
        .map(entry ->
            new Summary(
                entry.getKey(),
                entry.getValue().count,
                entry.getValue().lastTenant.toString(),
                Duration.ofNanos(nowNanos - entry.getValue().lastNanos)))
        .toList();
  }
}
