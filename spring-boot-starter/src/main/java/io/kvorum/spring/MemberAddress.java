package io.kvorum.spring;

import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.util.Assert;

/// An entry of `kvorum.embedded.members`.
record MemberAddress(String name, URI clientUrl, URI peerUrl) {
  private static final int DEFAULT_CLIENT_PORT = 2379;
  private static final Pattern ENTRY =
      Pattern.compile(
          "(?:(?<name>[^=\\s]+)=)?(?<host>[\\p{Alnum}.-]+|\\[[\\p{XDigit}:.]+])(?::(?<port>\\d{1,5}))?");

  /// @throws IllegalArgumentException if an entry is malformed, or two share a name or a port
  static List<MemberAddress> parseAll(List<String> entries, String scheme) {
    List<MemberAddress> members = entries.stream().map(entry -> parse(entry, scheme)).toList();
    Assert.isTrue(
        members.stream().map(MemberAddress::name).distinct().count() == members.size(),
        "the names in kvorum.embedded.members must differ: " + entries);
    Set<URI> urls = new HashSet<>();
    for (MemberAddress member : members) {
      Assert.isTrue(
          urls.add(member.clientUrl()) && urls.add(member.peerUrl()),
          "each member also uses the port after its own, so the ports on one host in"
              + " kvorum.embedded.members must be at least 2 apart: "
              + entries);
    }
    return members;
  }

  private static MemberAddress parse(String entry, String scheme) {
    Matcher parts = ENTRY.matcher(entry);
    Assert.isTrue(
        parts.matches() && !parts.group("host").matches("\\d{1,5}"), // a port without a host
        "expected [name=]host[:port] in kvorum.embedded.members: " + entry);
    String name = parts.group("name");
    String host = parts.group("host");
    Assert.isTrue(
        name != null || !host.matches("[\\d.]+|\\[.*"),
        "an IP address in kvorum.embedded.members needs a name, as in a=" + entry);
    int port =
        parts.group("port") == null ? DEFAULT_CLIENT_PORT : Integer.parseInt(parts.group("port"));
    return new MemberAddress(
        name == null ? firstLabel(host) : name,
        URI.create(scheme + "://" + host + ":" + port),
        URI.create(scheme + "://" + host + ":" + (port + 1)));
  }

  static String firstLabel(String host) {
    return host.replaceFirst("\\..*", "");
  }
}
