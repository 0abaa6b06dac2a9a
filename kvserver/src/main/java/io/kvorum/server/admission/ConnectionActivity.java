package io.kvorum.server.admission;

import io.kvorum.proto.health.Load;
import io.kvorum.server.admission.LoadCounter.MessageKind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Where a connection comes from and what it has done, for operators (spec/admin.md §5).
///
/// Confined to the connection's [event loop][#loop], except that any thread can read its origin,
/// its age and its [#totalBytes].
public final class ConnectionActivity {
  static final int MAX_USER_AGENT_LENGTH = 128;

  private final String host;
  private final String address;
  private final Executor loop;
  private final LongSupplier nanoClock;
  private final long openedNanos;
  private final LoadCounter load = new LoadCounter();
  private final AtomicLong totalBytes = new AtomicLong();
  private final RecentLeases leases = new RecentLeases();
  private String userAgent = "";

  /// @param host the client's IP address
  /// @param address the client's IP address and port
  public ConnectionActivity(String host, String address, Executor loop, LongSupplier nanoClock) {
    this.host = host;
    this.address = address;
    this.loop = loop;
    this.nanoClock = nanoClock;
    this.openedNanos = nanoClock.getAsLong();
  }

  public String host() {
    return host;
  }

  public String address() {
    return address;
  }

  public Executor loop() {
    return loop;
  }

  public Duration age() {
    return Duration.ofNanos(nanoClock.getAsLong() - openedNanos);
  }

  /// Records a request's `User-Agent` header, unless an earlier request had one. The header ends up
  /// on an operator's terminal, so everything but printable ASCII is replaced.
  public void recordUserAgent(@Nullable CharSequence header) {
    if (userAgent.isEmpty() && header != null) {
      char[] printable = new char[Math.min(header.length(), MAX_USER_AGENT_LENGTH)];
      for (int i = 0; i < printable.length; i++) {
        char c = header.charAt(i);
        printable[i] = c >= ' ' && c <= '~' ? c : '?';
      }
      userAgent = new String(printable);
    }
  }

  public String userAgent() {
    return userAgent;
  }

  public void recordMessage(MessageKind kind, long bytes) {
    load.add(kind, bytes);
    totalBytes.setRelease(totalBytes.getPlain() + bytes); // there is only one writer
  }

  /// Returns the load since the connection was opened.
  public Load load() {
    return load.toLoad(1);
  }

  /// Returns the size of all messages in both directions.
  public long totalBytes() {
    return totalBytes.get();
  }

  /// Records that a lease was granted or renewed.
  public void recordLease(long id) {
    leases.touch(id);
  }

  /// Returns the latest few leases that were granted or renewed, most recent first.
  public List<Long> leases() {
    return leases.toList();
  }
}
