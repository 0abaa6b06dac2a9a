package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;

import io.kvorum.client.ClientException;
import io.kvorum.client.KeyValue;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginTrackedValue;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.Profiles;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;

/// Turns the keys of an imported directory into properties.
///
/// A key is one property, or a YAML document if it is named `application.yaml`. A subdirectory has
/// the same layout, and belongs to the profile of that name. Later layers override earlier ones:
/// the directory's own document, its single keys, and then those of each active profile.
final class ConfigParser {
  private static final Set<String> DOCUMENTS = Set.of("application.yaml", "application.yml");
  private static final String ON_PROFILE = "spring.config.activate.on-profile";

  private final Environment environment;
  private final Map<String, Object> properties = new LinkedHashMap<>();

  /// Appears in Spring Boot's messages about a bad value.
  private record KeyOrigin(String key) implements Origin {
    @Override
    public String toString() {
      return "the Kvorum key " + key;
    }
  }

  private ConfigParser(Environment environment) {
    this.environment = environment;
  }

  /// @param keys all keys under the import's prefix
  /// @throws IllegalArgumentException if a value is not UTF-8, or a document is malformed
  static EnumerablePropertySource<?> parse(
      ConfigImport source, List<KeyValue<String, String>> keys, Environment environment) {
    ConfigParser parser = new ConfigParser(environment);
    String prefix = source.prefix(environment);
    parser.addDirectory(prefix, keys);
    String[] active = environment.getActiveProfiles();
    for (String profile : active.length > 0 ? active : environment.getDefaultProfiles()) {
      parser.addDirectory(prefix + profile + "/", keys);
    }
    return new OriginTrackedMapPropertySource(source.toString(), parser.properties, true);
  }

  private void addDirectory(String prefix, List<KeyValue<String, String>> keys) {
    Map<String, Object> singles = new LinkedHashMap<>();
    for (KeyValue<String, String> key : keys) {
      String name = key.key().startsWith(prefix) ? key.key().substring(prefix.length()) : "";
      if (DOCUMENTS.contains(name)) {
        addDocuments(key);
      } else if (name.equals("application.properties")) {
        throw new IllegalArgumentException(
            key.key()
                + " is not supported; store it as application.yaml, or as one key for each property");
      } else if (!name.isEmpty() && !name.contains("/")) {
        singles.put(name, OriginTrackedValue.of(trim(text(key)), new KeyOrigin(key.key())));
      }
    }
    addLayer(singles);
  }

  private static String text(KeyValue<String, String> key) {
    try {
      return key.value();
    } catch (ClientException e) {
      throw new IllegalArgumentException("the value of " + key.key() + " is not UTF-8", e);
    }
  }

  /// A value that was put from a file or a pipe ends with a line break. As in Spring Boot's config
  /// trees, that is dropped if there is only one line.
  private static String trim(String value) {
    return value.replaceFirst("\\A\\uFEFF", "").replaceFirst("\\A([^\\r\\n]*+)\\r?\\n\\z", "$1");
  }

  private void addDocuments(KeyValue<String, String> key) {
    var resource =
        new ByteArrayResource(text(key).getBytes(UTF_8), new KeyOrigin(key.key()).toString());
    try {
      for (PropertySource<?> document : new YamlPropertySourceLoader().load(key.key(), resource)) {
        String[] profiles =
            new Binder(ConfigurationPropertySources.from(List.of(document)))
                .bind(ON_PROFILE, String[].class)
                .orElse(new String[0]);
        if (profiles.length == 0 || environment.acceptsProfiles(Profiles.of(profiles))) {
          addLayer(((MapPropertySource) document).getSource());
        }
      }
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException("the value of " + key.key() + " is not valid YAML", e);
    }
  }

  /// As between files, a list is replaced as a whole, and names are compared in their relaxed form.
  private void addLayer(Map<String, Object> layer) {
    Set<ConfigurationPropertyName> replaced =
        layer.keySet().stream().map(ConfigParser::withoutIndex).collect(toSet());
    properties.keySet().removeIf(name -> replaced.contains(withoutIndex(name)));
    properties.putAll(layer);
  }

  private static ConfigurationPropertyName withoutIndex(String name) {
    return ConfigurationPropertyName.adapt(name.replaceFirst("\\[\\d+].*", ""), '.');
  }
}
