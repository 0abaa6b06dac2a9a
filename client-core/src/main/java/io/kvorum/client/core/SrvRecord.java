package io.kvorum.client.core;

import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import javax.naming.NamingException;

/// The host and port from a DNS SRV record (RFC 2782). Priority and weight are ignored, because all
/// servers are used.
public record SrvRecord(String host, int port) implements Comparable<SrvRecord> {

  private static final int FIELD_COUNT = 4;
  private static final int MAX_PORT = 65_535;

  /// Looks up the SRV records for a name such as `_etcd-client._tcp.example.com`; see
  /// [DnsResolver].
  ///
  /// @throws NamingException if there are none, or no name server responds
  public static NavigableSet<SrvRecord> lookup(String name) throws NamingException {
    NavigableSet<SrvRecord> records = new TreeSet<>();
    new DnsResolver().search(name, "SRV").forEach(value -> parse(value).ifPresent(records::add));
    return records;
  }

  /// Parses `priority weight port target.`. Returns empty if the record is malformed or its target
  /// is `.`, which means that the service is unavailable.
  public static Optional<SrvRecord> parse(String value) {
    String[] fields = value.strip().split("\\s+", -1);
    if (fields.length != FIELD_COUNT || !fields[2].matches("[0-9]{1,5}")) {
      return Optional.empty();
    }
    String target = fields[3];
    String host = target.endsWith(".") ? target.substring(0, target.length() - 1) : target;
    int port = Integer.parseInt(fields[2]);
    return host.isEmpty() || port == 0 || port > MAX_PORT
        ? Optional.empty()
        : Optional.of(new SrvRecord(host, port));
  }

  @Override
  public int compareTo(SrvRecord other) {
    int hostComparison = host.compareTo(other.host);
    return hostComparison != 0 ? hostComparison : Integer.compare(port, other.port);
  }
}
