package io.kvorum.spring;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/// The `kvorum.*` configuration properties. IDEs show their descriptions as plain text.
///
/// @param endpoints Addresses of the members, each a host, a host and port, or a URL.
/// @param discoverMembers Whether to also use the URLs that the members advertise.
/// @param sslBundle Name of the SSL bundle with the trusted CAs and any client certificate.
/// @param serverName Name that the servers' certificates must have, instead of each endpoint's
///   host.
/// @param username User to authenticate as.
/// @param password Password of the user.
/// @param token Existing token to authenticate with, instead of a user and password.
/// @param allowPlaintextCredentials Whether to allow credentials over connections without TLS.
/// @param timeout Timeout of each call, including its retries.
/// @param sessionTtl How long the cluster retains the locks of an unresponsive client.
/// @param maxResponseSize Size of the largest response that the client accepts.
/// @param healthTimeout How long the health indicator waits for the cluster.
@ConfigurationProperties("kvorum")
record KvorumProperties(
    @DefaultValue("localhost:2379") List<String> endpoints,
    boolean discoverMembers,
    @Nullable String sslBundle,
    @Nullable String serverName,
    @Nullable String username,
    @Nullable String password,
    @Nullable String token,
    boolean allowPlaintextCredentials,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue("10s") Duration sessionTtl,
    @DefaultValue("64MB") DataSize maxResponseSize,
    @DefaultValue("2s") Duration healthTimeout) {

  /// Omits the secrets, which a record would print.
  @Override
  public String toString() {
    return "KvorumProperties" + endpoints;
  }
}
