package io.kvorum.spring;

import io.kvorum.client.ClientBuilder;
import io.kvorum.client.KvorumClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ssl.SslBundles;

/// Takes the connection details from the configuration properties.
final class PropertiesConnectionDetails implements KvorumConnectionDetails {
  private final KvorumProperties properties;
  private final ObjectProvider<SslBundles> sslBundles;

  PropertiesConnectionDetails(KvorumProperties properties, ObjectProvider<SslBundles> sslBundles) {
    this.properties = properties;
    this.sslBundles = sslBundles;
  }

  @Override
  public ClientBuilder clientBuilder() {
    ClientBuilder builder = KvorumClient.builder(String.join(",", properties.endpoints()));
    if (properties.discoverMembers()) {
      builder.discoverMembers();
    }
    configureTls(builder);
    configureCredentials(builder);
    return builder;
  }

  private void configureTls(ClientBuilder builder) {
    if (properties.sslBundle() != null) {
      builder.sslContext(
          sslBundles.getObject().getBundle(properties.sslBundle()).createSslContext());
    }
    if (properties.serverName() != null) {
      builder.serverName(properties.serverName());
    }
  }

  private void configureCredentials(ClientBuilder builder) {
    String username = properties.username();
    String password = properties.password();
    if (username != null && password != null) {
      builder.credentials(username, password);
    } else if (username != null || password != null) {
      throw new IllegalArgumentException(
          "kvorum.username and kvorum.password must be set together");
    }
    if (properties.token() != null) {
      builder.token(properties.token());
    }
    if (properties.allowPlaintextCredentials()) {
      builder.allowPlaintextCredentials();
    }
  }
}
