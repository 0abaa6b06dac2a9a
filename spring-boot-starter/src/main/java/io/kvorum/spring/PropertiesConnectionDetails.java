package io.kvorum.spring;

import io.kvorum.client.ClientBuilder;
import io.kvorum.client.KvorumClient;
import java.nio.file.Path;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.log.LogAccessor;
import org.springframework.util.Assert;

/// Takes the connection details from the configuration properties.
final class PropertiesConnectionDetails implements KvorumConnectionDetails {
  private static final LogAccessor log = new LogAccessor(PropertiesConnectionDetails.class);

  private final KvorumProperties properties;
  private final ObjectProvider<SslBundles> sslBundles;

  PropertiesConnectionDetails(KvorumProperties properties, ObjectProvider<SslBundles> sslBundles) {
    this.properties = properties;
    this.sslBundles = sslBundles;
  }

  @Override
  public ClientBuilder clientBuilder() {
    ClientBuilder builder =
        properties.usesEmbeddedCluster() ? embeddedCluster() : externalCluster();
    if (properties.discoverMembers()) {
      builder.discoverMembers();
    }
    configureTls(builder);
    configureCredentials(builder);
    return builder;
  }

  private ClientBuilder externalCluster() {
    List<String> endpoints = properties.endpoints();
    Assert.state(!endpoints.isEmpty(), "set kvorum.endpoints or kvorum.embedded.members");
    Assert.state(
        endpoints.stream().noneMatch(endpoint -> endpoint.contains("=")),
        "unlike kvorum.embedded.members, kvorum.endpoints takes no names: " + endpoints);
    return KvorumClient.builder(String.join(",", endpoints));
  }

  private ClientBuilder embeddedCluster() {
    if (properties.localMember().isEmpty()) {
      log.info(
          properties.effectiveInstanceName()
              + " is only a client; to run a member, kvorum.instance-name must be one of "
              + properties.embedded().addresses().stream().map(MemberAddress::name).toList());
    }
    ClientBuilder builder =
        KvorumClient.builder(
            properties.embedded().addresses().stream().map(MemberAddress::clientUrl).toList());
    KvorumProperties.Tls tls = properties.embedded().tls();
    if (tls != null) {
      builder
          .trustedCertificates(Path.of(tls.trustedCas()))
          .certificate(Path.of(tls.certificate()), Path.of(tls.privateKey()));
    }
    String rootPassword = properties.embedded().rootPassword();
    if (rootPassword != null && properties.username() == null && properties.token() == null) {
      builder.credentials("root", rootPassword);
    }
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
