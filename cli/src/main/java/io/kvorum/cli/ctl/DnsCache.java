package io.kvorum.cli.ctl;

import java.security.Security;

/// The JVM's DNS cache, which keeps addresses for 30 s and failed lookups for 10 s whatever their
/// TTL is. A member whose container restarts with a new address would be unreachable that long.
public final class DnsCache {
  private DnsCache() {}

  /// Sends every lookup to the system's resolver, as Go does. Names are only looked up for new
  /// connections. This affects the whole JVM, so only a `main` method may call it, and it must do
  /// so before the first lookup.
  public static void disable() {
    Security.setProperty("networkaddress.cache.ttl", "0");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
  }
}
