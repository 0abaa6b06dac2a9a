package io.kvorum.cli.ctl;

import io.kvorum.client.SrvRecord;
import java.util.ArrayList;
import java.util.List;
import javax.naming.NamingException;

/// The endpoints that the SRV records of a domain name: `_etcd-client-ssl._tcp` and
/// `_etcd-client._tcp`.
final class DiscoveredEndpoints {
  private DiscoveredEndpoints() {}

  /// Looks up the endpoints.
  ///
  /// @param suffix the suffix of the service names, or empty
  static List<String> of(String domain, String suffix) {
    List<String> endpoints = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    look("https://", "_etcd-client-ssl", domain, suffix, endpoints, problems);
    look("http://", "_etcd-client", domain, suffix, endpoints, problems);
    if (endpoints.isEmpty()) {
      throw new Failure(Failure.FAILED, "dns lookup errors: " + String.join(" and ", problems));
    }
    return endpoints;
  }

  private static void look(
      String scheme,
      String service,
      String domain,
      String suffix,
      List<String> endpoints,
      List<String> problems) {
    String name = service + (suffix.isEmpty() ? "" : "-" + suffix) + "._tcp." + domain;
    try {
      for (SrvRecord record : SrvRecord.lookUp(name)) {
        endpoints.add(scheme + record.host() + ":" + record.port());
      }
    } catch (NamingException e) {
      problems.add("lookup " + name + ": " + e.getMessage());
    }
  }
}
