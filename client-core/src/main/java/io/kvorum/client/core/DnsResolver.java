package io.kvorum.client.core;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.naming.CommunicationException;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/// The lookups that [InetAddress] lacks, following `resolv.conf` and the hosts file as Go does. The
/// JDK's DNS client ignores the search list, and its reverse lookup returns only one name.
///
/// Lookups block, and nothing is cached. The system properties `java.naming.provider.url`
/// (`dns://host:port`) and `jdk.net.hosts.file` replace the name servers and the hosts file.
public final class DnsResolver {
  private static final int MAX_SERVERS = 3;

  private final List<String> servers = new ArrayList<>();
  private final List<String> options = new ArrayList<>();
  private List<String> searchList = List.of();

  /// Reads the system's current configuration.
  public DnsResolver() {
    for (List<String> line : readFields("/etc/resolv.conf")) {
      List<String> values = line.subList(1, line.size());
      switch (line.get(0)) {
        case "nameserver" -> values.stream().limit(1).forEach(this::addServer);
        case "domain" -> searchList = values.stream().limit(1).toList();
        case "search" ->
            searchList = values.stream().filter(domain -> !domain.equals(".")).toList();
        case "options" -> options.addAll(values);
        default -> {}
      }
    }
    if (searchList.isEmpty()) {
      searchList =
          readFields("/proc/sys/kernel/hostname").stream()
              .flatMap(line -> Stream.of(line.get(0).split("\\.", 2)).skip(1))
              .toList();
    }
  }

  private void addServer(String address) {
    if (servers.size() < MAX_SERVERS
        && NetUtil.createByteArrayFromIpAddressString(address) != null) {
      servers.add("dns://" + NetUtil.toSocketAddressString(address, 53));
    }
  }

  /// Returns all names of an address: those in the hosts file, or else its PTR records. The names
  /// need not resolve to the address. Empty if the lookup fails.
  public List<String> namesOf(InetAddress address) {
    List<String> names = new ArrayList<>();
    for (List<String> line : readFields(System.getProperty("jdk.net.hosts.file", "/etc/hosts"))) {
      if (address.equals(NetUtil.createInetAddressFromIpAddressString(line.get(0)))) {
        names.addAll(line.subList(1, line.size()));
      }
    }
    try {
      return (names.isEmpty() ? query(reverseName(address), "PTR") : names)
          .stream().map(name -> name.replaceFirst("\\.$", "")).toList();
    } catch (NamingException e) {
      return List.of();
    }
  }

  private static String reverseName(InetAddress address) {
    boolean isIpv4 = address instanceof Inet4Address;
    StringBuilder name = new StringBuilder(isIpv4 ? "in-addr.arpa" : "ip6.arpa");
    for (byte octet : address.getAddress()) {
      int value = Byte.toUnsignedInt(octet);
      name.insert(0, isIpv4 ? value + "." : "%x.%x.".formatted(value % 16, value / 16));
    }
    return name.toString();
  }

  /// Completes `name` from the search list, and returns the first records that it finds.
  List<String> search(String name, String type) throws NamingException {
    List<String> candidates = new ArrayList<>();
    if (!name.endsWith(".")) {
      searchList.forEach(domain -> candidates.add(name + "." + domain));
    }
    long dots = name.chars().filter(c -> c == '.').count();
    candidates.add(dots >= option("ndots", 1) ? 0 : candidates.size(), name);
    String last = candidates.remove(candidates.size() - 1);
    for (String candidate : candidates) {
      try {
        return query(candidate, type);
      } catch (NamingException e) {
        // Try the remaining names.
      }
    }
    return query(last, type);
  }

  @SuppressWarnings("BanJNDI") // this factory only queries DNS, which cannot return objects
  private List<String> query(String name, String type) throws NamingException {
    String urls = servers.isEmpty() ? "dns:" : String.join(" ", servers);
    Properties settings = new Properties();
    settings.setProperty(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    settings.setProperty(Context.PROVIDER_URL, System.getProperty(Context.PROVIDER_URL, urls));
    settings.setProperty(
        "com.sun.jndi.dns.timeout.initial",
        Integer.toString(1000 * Math.max(1, option("timeout", 5))));
    settings.setProperty(
        "com.sun.jndi.dns.timeout.retries", Integer.toString(Math.max(1, option("attempts", 2))));
    DirContext dns = new InitialDirContext(settings);
    try {
      Attribute records = dns.getAttributes(name, new String[] {type}).get(type);
      if (records == null) {
        throw new NameNotFoundException("no " + type + " records found");
      }
      return Collections.list(records.getAll()).stream().map(Object::toString).toList();
    } catch (CommunicationException e) {
      throw new CommunicationException(
          "no name server responds; allow UDP and TCP to port 53 (" + e + ")");
    } finally {
      dns.close();
    }
  }

  /// The last occurrence counts, and a value that is not a number means zero.
  private int option(String name, int defaultValue) {
    return options.stream()
        .map(Pattern.compile(name + ":([0-9]{0,4}).*")::matcher)
        .filter(Matcher::matches)
        .mapToInt(value -> Integer.parseInt("0" + value.group(1)))
        .reduce(defaultValue, (earlier, later) -> later);
  }

  /// Splits each line into one or more fields. A file that cannot be read has no lines.
  private static List<List<String>> readFields(String file) {
    try {
      return Files.readAllLines(Path.of(file), StandardCharsets.ISO_8859_1).stream()
          .map(line -> List.of(line.split("#", 2)[0].strip().split("\\s+", -1)))
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }
}
