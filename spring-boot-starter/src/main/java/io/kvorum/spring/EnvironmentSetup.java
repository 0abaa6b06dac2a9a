package io.kvorum.spring;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.ClientException;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Scan;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.boot.autoconfigure.ssl.PropertiesSslBundle;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.support.EnvironmentPostProcessorApplicationListener;
import org.springframework.context.ApplicationListener;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.core.Ordered;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.util.Assert;

/// Completes the environment before any bean exists: reads the [imports][ConfigImport], and sets
/// the defaults that discovery needs. It runs after Spring Boot has loaded all files, and before it
/// sets up logging. Spring Boot finds this class in `spring.factories`.
final class EnvironmentSetup
    implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {
  @Override
  public int getOrder() {
    return EnvironmentPostProcessorApplicationListener.DEFAULT_ORDER + 5;
  }

  @Override
  public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
    ConfigurableEnvironment environment = event.getEnvironment();
    List<ConfigImport> imports = ConfigImport.findAll(environment);
    if (!imports.isEmpty()) {
      read(imports, environment)
          .forEach((source, keys) ->
              source.install(
                  ConfigParser.parse(source, keys, environment), environment.getPropertySources()));
    }
    if (Binder.get(environment).bind("kvorum.discovery.enabled", Boolean.class).orElse(false)) {
      environment
          .getPropertySources()
          .addLast(
              new MapPropertySource(
                  "kvorumDefaults", Map.of("spring.cloud.loadbalancer.cache.enabled", "false")));
    }
  }

  /// An optional import that cannot be read is empty, until the [ConfigWatcher] fills it.
  private static Map<ConfigImport, List<KeyValue<String, String>>> read(
      List<ConfigImport> imports, ConfigurableEnvironment environment) {
    Map<ConfigImport, List<KeyValue<String, String>>> keys = new LinkedHashMap<>();
    imports.forEach(source -> keys.put(source, List.of()));
    KvorumProperties properties =
        Binder.get(environment).bindOrCreate("kvorum", KvorumProperties.class);
    boolean isOptional = imports.stream().allMatch(ConfigImport::mayBeMissing);
    boolean hasCluster = !properties.endpoints().isEmpty() || properties.usesEmbeddedCluster();
    if ((isOptional && !hasCluster)
        || SpringProperties.getFlag(AbstractAotProcessor.AOT_PROCESSING)) {
      return keys; // a bean supplies the connection details, or this is only the build
    }
    var details =
        new PropertiesConnectionDetails(
            properties, () -> sslBundle(properties, environment), environment);
    try (KvorumClient client =
        PropertiesConnectionDetails.tune(details.clientBuilder(), properties).build()) {
      long revision = 0;
      for (ConfigImport source : imports) {
        String prefix = source.prefix(environment);
        try {
          Scan<String, String> scan =
              (revision == 0 ? client : client.atRevision(revision)).scanPrefix(prefix);
          keys.put(source, scan.stream().toList());
          revision = scan.revision();
        } catch (ClientException e) {
          if (!source.mayBeMissing()) {
            throw new IllegalStateException(
                "cannot import "
                    + prefix
                    + ": "
                    + e.getMessage()
                    + "; to start without it, import optional:"
                    + source,
                e);
          }
        }
      }
    }
    return keys;
  }

  /// Spring Boot creates its own registry only later, as a bean.
  private static SslBundles sslBundle(KvorumProperties properties, Environment environment) {
    String name = requireNonNull(properties.sslBundle());
    var bundles =
        Binder.get(environment).bindOrCreate("spring.ssl", SslProperties.class).getBundle();
    var pem = bundles.getPem().get(name);
    var jks = bundles.getJks().get(name);
    if (pem != null) {
      return new DefaultSslBundleRegistry(name, PropertiesSslBundle.get(pem));
    }
    Assert.state(
        jks != null,
        "to import configuration, define the SSL bundle " + name + " under spring.ssl.bundle");
    return new DefaultSslBundleRegistry(name, PropertiesSslBundle.get(jks));
  }
}
