package io.kvorum.spring;

import io.kvorum.client.ClientBuilder;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/// Where a cluster is, and how to authenticate to it. A bean of this type, such as the one from a
/// `@ServiceConnection`, replaces the properties for endpoints, discovery, TLS, credentials, and
/// the embedded cluster.
@FunctionalInterface
public interface KvorumConnectionDetails extends ConnectionDetails {
  /// Returns a new builder with the endpoints, the TLS settings, and the credentials.
  ClientBuilder clientBuilder();
}
