package io.kvorum.server.member.bootstrap;

import io.kvorum.client.core.SrvRecord;
import io.kvorum.common.ErrorMessages;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.ListenUrl.Scheme;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Identity;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import javax.naming.NamingException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Discovers the initial members through DNS: one for each target of the
/// `_etcd-server-ssl._tcp.<domain>` and `_etcd-server._tcp.<domain>` SRV records. The local member
/// is recognized by its address. SRV records carry no member names, so the other members are
/// numbered.
///
/// IDs are derived from the URLs, so all members compute the same cluster regardless of record
/// order.
final class DnsDiscovery {
  private static final Logger log = LoggerFactory.getLogger(DnsDiscovery.class);

  private final String localName;
  private final SrvResolver resolver;

  @SuppressWarnings("HashCollisions") // these are the member's own addresses
  private final Map<InetSocketAddress, ListenUrl> localUrls = new HashMap<>();

  private final NavigableMap<String, List<ListenUrl>> members = new TreeMap<>();
  private final List<String> errors = new ArrayList<>();
  private int nextNumber;

  /// Looks up SRV records by name.
  interface SrvResolver {
    NavigableSet<SrvRecord> lookup(String name) throws NamingException;
  }

  private DnsDiscovery(Identity identity, SrvResolver resolver) throws DiscoveryException {
    this.localName = identity.name();
    this.resolver = resolver;
    for (ListenUrl url : identity.advertisedUrls().peerUrls()) {
      InetSocketAddress address = new InetSocketAddress(url.host(), url.port());
      if (address.isUnresolved()) {
        throw new DiscoveryException(
            "error setting up initial cluster: cannot resolve "
                + url
                + " (advertised by this member)");
      }
      localUrls.put(address, url);
    }
  }

  /// Returns the cluster described by the domain's SRV records.
  ///
  /// @throws DiscoveryException if they list no members or do not include this one
  static InitialCluster discover(Identity identity, Discovery.Dns dns) throws DiscoveryException {
    StartupProgressLogger wait =
        StartupProgressLogger.begin("the DNS SRV records of " + dns.domain());
    try (wait) {
      return discover(identity, dns, SrvRecord::lookup);
    }
  }

  static InitialCluster discover(Identity identity, Discovery.Dns dns, SrvResolver resolver)
      throws DiscoveryException {
    DnsDiscovery discovery = new DnsDiscovery(identity, resolver);
    discovery.collect(Scheme.HTTPS, "_etcd-server-ssl", dns);
    discovery.collect(Scheme.HTTP, "_etcd-server", dns);
    return identity.cluster().withMembers(discovery.validatedMembers());
  }

  private void collect(Scheme scheme, String service, Discovery.Dns dns) {
    String label = dns.suffix().isEmpty() ? service : service + "-" + dns.suffix();
    String name = label + "._tcp." + dns.domain();
    try {
      for (SrvRecord record : resolver.lookup(name)) {
        collect(scheme, label, record);
      }
    } catch (NamingException e) {
      errors.add(
          "error querying DNS SRV records for " + label + ": " + name + ": " + ErrorMessages.of(e));
    }
  }

  private void collect(Scheme scheme, String label, SrvRecord record) {
    ListenUrl url = toUrl(scheme, record);
    InetSocketAddress address = new InetSocketAddress(record.host(), record.port());
    if (address.isUnresolved()) {
      errors.add("cannot resolve " + url + " (check that `getent hosts` finds the host)");
      return;
    }
    ListenUrl localUrl = localUrls.get(address);
    if (localUrl == null) {
      members.put(nextName(), List.of(url));
    } else if (localUrl.scheme() == scheme) {
      members.computeIfAbsent(localName, key -> new ArrayList<>()).add(url);
    } else {
      errors.add(
          "bootstrap at "
              + url
              + " from DNS for "
              + label
              + " has scheme mismatch with expected peer "
              + localUrl);
    }
  }

  private static ListenUrl toUrl(Scheme scheme, SrvRecord record) {
    String value = scheme + "://" + record.host() + ":" + record.port();
    return new ListenUrl(scheme, record.host(), record.port(), value);
  }

  private String nextName() {
    String name = Integer.toString(nextNumber++);
    return name.equals(localName) ? Integer.toString(nextNumber++) : name;
  }

  private NavigableMap<String, List<ListenUrl>> validatedMembers() throws DiscoveryException {
    for (String error : errors) {
      log.atWarn().addKeyValue("error", error).log("failed to resolve during SRV discovery");
    }
    if (members.isEmpty()) {
      throw new DiscoveryException(
          "error setting up initial cluster: "
              + (errors.isEmpty() ? "no SRV records found" : String.join("; ", errors)));
    }
    members.forEach((name, urls) ->
        log.atInfo()
            .addKeyValue("node", name + "=" + urls)
            .log("got bootstrap from DNS for etcd-server"));
    if (!members.containsKey(localName)) {
      throw new DiscoveryException(
          "error setting up initial cluster: cannot find local etcd member \""
              + localName
              + "\" in SRV records"
              + (errors.isEmpty() ? "" : ": " + String.join("; ", errors)));
    }
    return members;
  }
}
