package io.kvorum.spring;

import io.kvorum.client.ClientBuilder;
import io.kvorum.client.KvorumClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;
import org.springframework.core.log.LogAccessor;
import org.springframework.util.Assert;

/// Takes the connection details from the configuration properties.
final class PropertiesConnectionDetails implements KvorumConnectionDetails {
  private static final LogAccessor log = new LogAccessor(PropertiesConnectionDetails.class);

  private final KvorumProperties properties;
  private final Supplier<SslBundles> sslBundles;
  private final Environment environment;

  PropertiesConnectionDetails(
      KvorumProperties properties, Supplier<SslBundles> sslBundles, Environment environment) {
    this.properties = properties;
    this.sslBundles = sslBundles;
    this.environment = environment;
  }

  /// Applies the properties that hold for any connection details.
  static ClientBuilder tune(ClientBuilder builder, KvorumProperties properties) {
    builder
        .timeout(properties.timeout())
        .sessionTtl(properties.sessionTtl())
        .maxResponseBytes(Math.toIntExact(properties.maxResponseSize().toBytes()));
    return properties.namespace() == null ? builder : builder.namespace(properties.namespace());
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
      builder.sslContext(ReloadingSslContext.of(sslBundles.get(), properties.sslBundle()));
    }
    if (properties.serverName() != null) {
      builder.serverName(properties.serverName());
    }
  }

  private void configureCredentials(ClientBuilder builder) {
    String username = properties.username();
    Supplier<String> password = password();
    if (username != null && password != null) {
      builder.credentials(username, password);
    } else if (username != null || password != null) {
      throw new IllegalArgumentException(
          "kvorum.username and kvorum.password or kvorum.password-file must be set together");
    }
    if (properties.token() != null) {
      builder.token(properties.token());
    }
    if (properties.allowPlaintextCredentials()) {
      builder.allowPlaintextCredentials();
    }
  }

  /// Returns the source of the current password, or null if there is none.
  private @Nullable Supplier<String> password() {
    String initial = properties.password();
    if (properties.passwordFile() == null) {
      return initial == null
          ? null
          : () -> Binder.get(environment).bind("kvorum.password", String.class).orElse(initial);
    }
    Assert.isNull(initial, "set only one of kvorum.password and kvorum.password-file");
    Path file = Path.of(properties.passwordFile());
    var unused = readPassword(file); // so that a wrong path fails the start
    return () -> readPassword(file);
  }

  /// Drops what an editor adds: a byte order mark, and a final line break.
  private static String readPassword(Path file) {
    try {
      return Files.readString(file).replaceAll("\\A\\uFEFF|\\r?\\n\\z", "");
    } catch (IOException e) {
      throw new IllegalStateException(
          "cannot read kvorum.password-file " + file + " as UTF-8: " + e, e);
    }
  }
}
