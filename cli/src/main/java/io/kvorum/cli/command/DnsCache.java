package io.kvorum.cli.command;

import java.security.Security;

/// Controls the JVM's DNS cache, which ignores TTLs and caches addresses for 30 seconds and
/// failures for 10. A member whose container restarts with a new address would be unreachable for
/// that long.
public final class DnsCache {
  private DnsCache() {}

  /// Sends every lookup to the system resolver, which is cheap because only new connections resolve
  /// names. This affects the whole JVM, so call it only from `main`, before the first lookup.
  public static void disable() {
    Security.setProperty("networkaddress.cache.ttl", "0");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
  }
}
