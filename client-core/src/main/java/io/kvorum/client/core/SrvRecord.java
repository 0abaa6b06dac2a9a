package io.kvorum.client.core;

import java.util.NavigableSet;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeSet;
import javax.naming.Context;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/// The host and port from a DNS SRV record (RFC 2782). Priority and weight are ignored, because all
/// servers are used.
public record SrvRecord(String host, int port) implements Comparable<SrvRecord> {
  private static final String TYPE = "SRV";
  private static final int FIELD_COUNT = 4;
  private static final int MAX_PORT = 65_535;

  /// Timeout for the first attempt. It doubles on each retry, so a lookup against an unresponsive
  /// name server takes 7 s in total.
  private static final String INITIAL_TIMEOUT_MILLIS = "1000";

  private static final String MAX_ATTEMPTS = "3";

  /// Looks up the SRV records for a name such as `_etcd-client._tcp.example.com`. Returns a sorted
  /// set, which is empty if the name exists but has no SRV records. Queries the system's name
  /// servers, or those in the system property `java.naming.provider.url` (`dns://host:port`).
  ///
  /// @throws NamingException if the name does not exist or no name server responds
  @SuppressWarnings("BanJNDI") // this factory only queries DNS, which cannot return objects
  public static NavigableSet<SrvRecord> lookup(String name) throws NamingException {
    Properties settings = new Properties();
    settings.setProperty(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    settings.setProperty("com.sun.jndi.dns.timeout.initial", INITIAL_TIMEOUT_MILLIS);
    settings.setProperty("com.sun.jndi.dns.timeout.retries", MAX_ATTEMPTS);
    DirContext dns = new InitialDirContext(settings);
    try {
      NavigableSet<SrvRecord> records = new TreeSet<>();
      Attribute attribute = dns.getAttributes(name, new String[] {TYPE}).get(TYPE);
      if (attribute != null) {
        NamingEnumeration<?> values = attribute.getAll();
        while (values.hasMore()) {
          parse(String.valueOf(values.next())).ifPresent(records::add);
        }
      }
      return records;
    } finally {
      dns.close();
    }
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
