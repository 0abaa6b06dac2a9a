package io.kvorum.server.transport.tls;

import io.kvorum.client.core.tls.HostnameTrustManager;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/// The names and addresses that a certificate is valid for.
///
/// @param commonName the subject's common name, used only if the configuration requires it
/// @param hosts the DNS SANs, which can start with `*.`
/// @param addresses the IP SANs
record CertificateNames(
    Optional<String> commonName, List<String> hosts, List<InetAddress> addresses) {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  CertificateNames {
    hosts = List.copyOf(hosts);
    addresses = List.copyOf(addresses);
  }

  /// Extracts the names from a certificate, ignoring malformed ones.
  static CertificateNames of(X509Certificate certificate) {
    return new CertificateNames(
        extractCommonName(certificate),
        subjectAltNames(certificate, DNS_NAME).toList(),
        subjectAltNames(certificate, IP_ADDRESS)
            .flatMap(ip -> parseIpLiteral(ip).stream())
            .toList());
  }

  /// If the subject has several common names, the last one wins, as in etcd. If the order is
  /// ambiguous, none is used.
  private static Optional<String> extractCommonName(X509Certificate certificate) {
    Optional<String> last = Optional.empty();
    try {
      // The RDN list is in certificate order; the string representation is reversed.
      for (Rdn rdn : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        Attribute names = rdn.toAttributes().get("CN");
        if (names != null) {
          last =
              names.size() == 1 && names.get() instanceof String name
                  ? Optional.of(name)
                  : Optional.empty();
        }
      }
      return last;
    } catch (NamingException e) {
      return Optional.empty();
    }
  }

  private static Stream<String> subjectAltNames(X509Certificate certificate, int sanType) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null
          ? Stream.empty()
          : names.stream()
              .filter(name -> name.get(0).equals(sanType))
              .map(name -> String.valueOf(name.get(1)));
    } catch (CertificateParsingException e) {
      return Stream.empty();
    }
  }

  /// Lists the hosts and addresses.
  @Override
  public String toString() {
    return Stream.concat(hosts.stream(), addresses.stream().map(InetAddress::getHostAddress))
        .collect(Collectors.joining(", "));
  }

  /// Returns whether the certificate has any DNS or IP SANs.
  boolean hasHosts() {
    return !hosts.isEmpty() || !addresses.isEmpty();
  }

  /// Returns whether the certificate is valid for a hostname or IP address.
  boolean isValidFor(String host) {
    Optional<InetAddress> address = parseIpLiteral(host);
    if (address.isPresent()) {
      return addresses.contains(address.get());
    }
    return hosts.stream().anyMatch(name -> HostnameTrustManager.matchesName(host, name));
  }

  /// Parses an IP address without a DNS lookup. Empty if `host` is a name. An IPv6 zone is ignored,
  /// since certificates cannot contain one.
  static Optional<InetAddress> parseIpLiteral(String host) {
    String address = host.replaceFirst("%.*", "");
    return Optional.ofNullable(NetUtil.createInetAddressFromIpAddressString(address));
  }
}
