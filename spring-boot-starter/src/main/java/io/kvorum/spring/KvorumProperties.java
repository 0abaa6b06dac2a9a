package io.kvorum.spring;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/// The `kvorum.*` configuration properties. IDEs show their descriptions as plain text.
///
/// @param endpoints Addresses of the members, each a host, a host and port, or a URL. If set, the
///   embedded cluster is not used. One of the two is required.
/// @param namespace Prefix for all keys, locks, semaphores, and elections.
/// @param discoverMembers Whether to also use the URLs that the members advertise.
/// @param sslBundle Name of the SSL bundle with the trusted CAs and any client certificate.
/// @param serverName Name that the servers' certificates must have, instead of each endpoint's
///   host.
/// @param username User to authenticate as.
/// @param password Password of the user.
/// @param passwordFile Path of a file with the password, instead of the password itself. It is read
///   again whenever the client authenticates.
/// @param token Existing token to authenticate with, instead of a user and password.
/// @param allowPlaintextCredentials Whether to allow credentials over connections without TLS.
/// @param timeout Timeout of each call, including its retries.
/// @param sessionTtl How long the cluster retains the locks and the registration of an unresponsive
///   client.
/// @param maxResponseSize Size of the largest response that the client accepts.
/// @param healthTimeout How long the health indicator waits for the cluster.
/// @param instanceName Name of this instance among the embedded members and in the election. The
///   default is the host name, up to its first dot.
/// @param election Name of the election that this instance campaigns in.
/// @param shutdownTimeout How long a leader that shuts down waits for its running methods before it
///   interrupts them.
/// @param discovery Service discovery through Spring Cloud.
/// @param embedded The cluster that the application's instances form among themselves.
@ConfigurationProperties(prefix = "kvorum", ignoreUnknownFields = false)
record KvorumProperties(
    @DefaultValue List<String> endpoints,
    @Nullable String namespace,
    boolean discoverMembers,
    @Nullable String sslBundle,
    @Nullable String serverName,
    @Nullable String username,
    @Nullable String password,
    @Nullable String passwordFile,
    @Nullable String token,
    boolean allowPlaintextCredentials,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue("10s") Duration sessionTtl,
    @DefaultValue("64MB") DataSize maxResponseSize,
    @DefaultValue("2s") Duration healthTimeout,
    @Nullable String instanceName,
    @Nullable String election,
    @DefaultValue("10s") Duration shutdownTimeout,
    @DefaultValue Discovery discovery,
    @DefaultValue Embedded embedded) {

  KvorumProperties {
    Assert.isTrue(!timeout.isZero(), "kvorum.timeout must be positive");
    Assert.isTrue(!healthTimeout.isZero(), "kvorum.health-timeout must be positive");
    Assert.isTrue(
        sessionTtl.toSeconds() >= 1,
        "kvorum.session-ttl must be at least 1s, because leases last whole seconds");
    Assert.isTrue(
        maxResponseSize.toBytes() > 0 && maxResponseSize.toBytes() <= Integer.MAX_VALUE,
        "kvorum.max-response-size must be positive, and less than 2GB");
    Assert.isTrue(!"".equals(instanceName), "kvorum.instance-name must not be empty");
    Assert.isTrue(
        election == null || !election.matches("(?i)|true|false"),
        "kvorum.election must be the name of an election, such as scheduler");
  }

  /// @param enabled Whether to register this instance, and to find others in the store.
  /// @param host Host name or IP address to register. The default is server.address, or else the
  ///   first address that is not loopback.
  /// @param port Port to register. The default is that of the web server.
  /// @param metadata Metadata to register.
  /// @param shutdownDelay How long an instance keeps serving after it has left, so that its callers
  ///   can notice.
  record Discovery(
      boolean enabled,
      @Nullable String host,
      @Nullable Integer port,
      @DefaultValue Map<String, String> metadata,
      @DefaultValue("1s") Duration shutdownDelay) {
    Discovery {
      Assert.isTrue(
          host == null
              || host.matches("[\\w.-]+|\\[?[\\p{XDigit}.]*:[\\p{XDigit}.]*:[\\p{XDigit}.:]*]?"),
          "kvorum.discovery.host must be a host name or an IP address, without a port");
      Assert.isTrue(
          port == null || (port > 0 && port <= 0xffff),
          "kvorum.discovery.port must be from 1 to 65535");
    }
  }

  /// @param members Instances that run a member, each as host, host:port, or either of them after
  ///   "name=". The name defaults to the host up to its first dot, and the client port to 2379. The
  ///   peer port is the next one.
  /// @param dataDirectory Directory for this instance's member.
  /// @param listenAddress Local address to listen on, such as 0.0.0.0, instead of the member's
  ///   host.
  /// @param startupTimeout How long the creation of other beans waits for the member. Readiness
  ///   waits for it without a timeout.
  /// @param historyRetention Age at which history is compacted.
  /// @param tls PEM files for mutual TLS between all instances.
  /// @param rootPassword Turns on authentication, with this password for the user root. The client
  ///   uses it too, unless it has other credentials.
  /// @param allowInsecure Whether a member may listen beyond loopback without both TLS and a root
  ///   password.
  /// @param settings Further server flags, by their names without the leading dashes. Those for the
  ///   name, the data directory, and the URLs are rejected, because other properties set them.
  record Embedded(
      @DefaultValue List<String> members,
      @Nullable String dataDirectory,
      @Nullable String listenAddress,
      @DefaultValue("30s") Duration startupTimeout,
      @DefaultValue("1h") Duration historyRetention,
      @Nullable Tls tls,
      @Nullable String rootPassword,
      boolean allowInsecure,
      @DefaultValue Map<String, String> settings) {

    /// @throws IllegalArgumentException if an entry is malformed, or two share a name or a port
    List<MemberAddress> addresses() {
      return MemberAddress.parseAll(members, tls == null ? "http" : "https");
    }
  }

  /// @param certificate Path of this instance's certificate, for use as both server and client.
  /// @param privateKey Path of the certificate's private key.
  /// @param trustedCas Path of the CAs that issue the instances' certificates.
  record Tls(String certificate, String privateKey, String trustedCas) {
    Tls {
      Assert.isTrue(
          Stream.of(certificate, privateKey, trustedCas).allMatch(StringUtils::hasText),
          "kvorum.embedded.tls requires certificate, private-key, and trusted-cas");
    }
  }

  boolean usesEmbeddedCluster() {
    return endpoints.isEmpty() && !embedded.members().isEmpty();
  }

  /// Returns this instance's entry in the list of members, unless it is only a client.
  Optional<MemberAddress> localMember() {
    if (!usesEmbeddedCluster()) {
      return Optional.empty();
    }
    String name = effectiveInstanceName();
    return embedded.addresses().stream().filter(member -> member.name().equals(name)).findAny();
  }

  String effectiveInstanceName() {
    if (instanceName != null) {
      return instanceName;
    }
    try {
      return MemberAddress.firstLabel(InetAddress.getLocalHost().getHostName());
    } catch (UnknownHostException e) {
      throw new IllegalStateException("the host name is unknown; set kvorum.instance-name", e);
    }
  }

  /// Omits the secrets, which a record would print.
  @Override
  public String toString() {
    return "KvorumProperties" + endpoints;
  }
}
