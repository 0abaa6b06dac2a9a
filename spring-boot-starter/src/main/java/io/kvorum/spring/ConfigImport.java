package io.kvorum.spring;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.util.Assert;

/// An entry `kvorum:directory` of `spring.config.import` (decision 39).
///
/// Spring Boot's machinery only adds a [Marker] to the environment, which fixes the import's
/// precedence. [EnvironmentSetup] puts the properties beside it, and [ConfigWatcher] replaces them.
/// A refresh by Spring Cloud therefore replaces only the marker, and cannot bring in a change that
/// has been rejected.
final class ConfigImport extends ConfigDataResource {
  private static final String SCHEME = "kvorum:";

  private final String directory;
  private final boolean isOptional;

  private ConfigImport(String directory, boolean isOptional) {
    super(isOptional);
    this.directory = directory;
    this.isOptional = isOptional;
  }

  /// Returns an environment's imports, highest precedence first.
  static List<ConfigImport> findAll(ConfigurableEnvironment environment) {
    return environment.getPropertySources().stream()
        .filter(Marker.class::isInstance)
        .map(marker -> ((Marker) marker).origin)
        .toList();
  }

  boolean mayBeMissing() {
    return isOptional;
  }

  /// Returns the prefix of the keys, which ends with a slash.
  String prefix(Environment environment) {
    if (!directory.isEmpty()) {
      return directory;
    }
    String application = environment.getProperty("spring.application.name", "");
    Assert.state(
        !application.isEmpty(),
        "spring.config.import=kvorum: requires spring.application.name, or a directory such as kvorum:config/orders/");
    return "config/" + application + "/";
  }

  /// Returns the properties that `environment` has from this import.
  EnumerablePropertySource<?> current(ConfigurableEnvironment environment) {
    return (EnumerablePropertySource<?>)
        requireNonNull(environment.getPropertySources().get(toString()));
  }

  /// Adds the properties to `sources`, or replaces them there.
  void install(PropertySource<?> properties, MutablePropertySources sources) {
    if (sources.contains(properties.getName())) {
      sources.replace(properties.getName(), properties);
    } else {
      sources.addAfter(markerName(), properties);
    }
  }

  private String markerName() {
    return "the place of " + this;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ConfigImport that && directory.equals(that.directory);
  }

  @Override
  public int hashCode() {
    return directory.hashCode();
  }

  /// Returns the name of the property source.
  @Override
  public String toString() {
    return SCHEME + directory;
  }

  private static final class Marker extends MapPropertySource {
    private final ConfigImport origin;

    Marker(ConfigImport origin) {
      super(origin.markerName(), Map.of());
      this.origin = origin;
    }
  }

  /// Spring Boot finds this class in `spring.factories`.
  static final class Resolver implements ConfigDataLocationResolver<ConfigImport> {
    @Override
    public boolean isResolvable(
        ConfigDataLocationResolverContext context, ConfigDataLocation location) {
      return location.hasPrefix(SCHEME);
    }

    @Override
    public List<ConfigImport> resolve(
        ConfigDataLocationResolverContext context, ConfigDataLocation location) {
      String directory = location.getNonPrefixedValue(SCHEME);
      Assert.isTrue(
          !directory.startsWith("//") && !directory.matches(".*:\\d+/?|.*\\.(ya?ml|properties)"),
          location
              + " must name a directory of keys, such as kvorum:config/orders/; the addresses belong in kvorum.endpoints");
      boolean isComplete = directory.isEmpty() || directory.endsWith("/");
      return List.of(
          new ConfigImport(isComplete ? directory : directory + "/", location.isOptional()));
    }
  }

  /// Spring Boot finds this class in `spring.factories`.
  static final class Loader implements ConfigDataLoader<ConfigImport> {
    @Override
    public ConfigData load(ConfigDataLoaderContext context, ConfigImport resource) {
      return new ConfigData(List.of(new Marker(resource)));
    }
  }
}
