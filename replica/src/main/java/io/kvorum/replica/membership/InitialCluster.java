package io.kvorum.replica.membership;

import io.kvorum.replica.proto.storage.Member;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The initial cluster configuration of a new member: each member's peer URLs by name, and the
/// cluster token. IDs are derived from the URLs and the token.
public record InitialCluster(
    NavigableMap<String, List<ListenUrl>> members, State state, String token) {

  /// The value of `--initial-cluster-state`.
  public enum State {
    NEW,
    EXISTING
  }

  public InitialCluster {
    NavigableMap<String, List<ListenUrl>> copy = new TreeMap<>();
    members.forEach((name, urls) -> copy.put(name, List.copyOf(urls)));
    members = Collections.unmodifiableNavigableMap(copy);
  }

  /// Returns a copy with the members listed in `spec`, such as `n1=url,n1=url2,n2=url3`, or empty
  /// if `spec` is invalid.
  public Optional<InitialCluster> withMembers(String spec) {
    try {
      return Optional.of(withMembers(parse(spec)));
    } catch (ListenUrl.InvalidUrlException e) {
      return Optional.empty();
    }
  }

  /// Returns a copy with the given members.
  public InitialCluster withMembers(NavigableMap<String, List<ListenUrl>> other) {
    return new InitialCluster(other, state, token);
  }

  /// Parses a list of members, such as `n1=url,n1=url2,n2=url3`.
  public static NavigableMap<String, List<ListenUrl>> parse(String spec)
      throws ListenUrl.InvalidUrlException {
    NavigableMap<String, List<ListenUrl>> members = new TreeMap<>();
    for (String entry : spec.split(",", -1)) {
      if (entry.isEmpty() && spec.contains("=")) { // a stray comma, as templates often leave
        continue;
      }
      int separator = entry.indexOf('=');
      String name = separator < 0 ? entry.strip() : entry.substring(0, separator).strip();
      String url = separator < 0 ? "" : entry.substring(separator + 1).strip();
      if (url.isEmpty()) {
        throw new ListenUrl.InvalidUrlException("empty URL given for \"" + name + "\"");
      }
      members.computeIfAbsent(name, key -> new ArrayList<>()).add(ListenUrl.parse(url));
    }
    members.replaceAll((member, urls) -> List.copyOf(new TreeSet<>(urls)));
    return members;
  }

  /// Returns etcd's error message if member `name` cannot bootstrap this cluster with the given
  /// advertised peer URLs. Checked only for a new data directory; after that, the stored membership
  /// takes precedence and these settings are ignored.
  public Optional<String> verifyBootstrap(String name, List<ListenUrl> advertisedPeerUrls) {
    List<ListenUrl> configured = members.get(name);
    if (configured == null) {
      return Optional.of(
          "couldn't find local name \"" + name + "\" in the initial cluster configuration");
    }
    Optional<String> duplicate = checkDuplicateUrls();
    if (duplicate.isPresent()) {
      return duplicate;
    }
    Optional<String> difference =
        describeDifference(name, new TreeSet<>(configured), new TreeSet<>(advertisedPeerUrls));
    return difference.isPresent() && haveSameAddresses(configured, advertisedPeerUrls)
        ? Optional.empty()
        : difference;
  }

  /// Returns the members with their URLs spelled as in `running`, where they resolve to the same
  /// addresses.
  public Map<String, List<ListenUrl>> spelledAs(List<Member> running) {
    List<List<ListenUrl>> known = new ArrayList<>();
    for (Member member : running) {
      try {
        known.add(ListenUrl.parseList(String.join(",", member.getPeerUrlsList())));
      } catch (ListenUrl.InvalidUrlException e) {
        // It cannot match any member.
      }
    }
    Map<String, List<ListenUrl>> result = new TreeMap<>(members);
    result.replaceAll((name, urls) ->
        known.contains(urls)
            ? urls
            : known.stream()
                .filter(other -> haveSameAddresses(urls, other))
                .findFirst()
                .orElse(urls));
    return result;
  }

  /// Returns whether the URLs resolve to the same addresses, as `localhost` and `127.0.0.1` do.
  private static boolean haveSameAddresses(List<ListenUrl> left, List<ListenUrl> other) {
    try {
      return resolveAddresses(left).equals(resolveAddresses(other));
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static Set<String> resolveAddresses(List<ListenUrl> urls) throws UnknownHostException {
    Set<String> addresses = new TreeSet<>();
    for (ListenUrl url : urls) {
      String host =
          url.scheme().isUnixSocket()
              ? url.host()
              : InetAddress.getByName(url.host()).getHostAddress();
      addresses.add(url.scheme() + "://" + host + ":" + url.port());
    }
    return addresses;
  }

  private static Optional<String> describeDifference(
      String name, SortedSet<ListenUrl> configured, SortedSet<ListenUrl> advertised) {
    List<ListenUrl> notAdvertised =
        configured.stream().filter(url -> !advertised.contains(url)).toList();
    if (!notAdvertised.isEmpty()) {
      return Optional.of(
          "--initial-cluster has "
              + formatUrls(name, notAdvertised)
              + " but missing from --initial-advertise-peer-urls="
              + formatUrls("", advertised));
    }
    List<ListenUrl> notConfigured =
        advertised.stream().filter(url -> !configured.contains(url)).toList();
    return notConfigured.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "--initial-advertise-peer-urls has "
                + formatUrls("", notConfigured)
                + " but missing from --initial-cluster="
                + formatUrls(name, configured));
  }

  /// Returns an error message if two members share a URL.
  private Optional<String> checkDuplicateUrls() {
    TreeSet<ListenUrl> seen = new TreeSet<>();
    boolean unique = members.values().stream().flatMap(List::stream).allMatch(seen::add);
    return unique
        ? Optional.empty()
        : Optional.of("initial cluster " + this + " has duplicate url");
  }

  private static String formatUrls(String name, Collection<ListenUrl> urls) {
    String prefix = name.isEmpty() ? "" : name + "=";
    return String.join(",", urls.stream().map(url -> prefix + url).toList());
  }

  /// Formats the members as an `--initial-cluster` value.
  @Override
  public String toString() {
    return String.join(
        ",", members.entrySet().stream().map(e -> formatUrls(e.getKey(), e.getValue())).toList());
  }
}
