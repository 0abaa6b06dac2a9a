package io.kvorum.spring;

import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/// Rejects values of `kvorum.*` properties that Spring Boot accepts, but that nobody intends. It
/// would bind an unset `${POD_NAME}` as that very text, and `30` as 30 milliseconds.
///
/// The check is part of the binding, so it applies to every property, sees the value as it was
/// written, and lets Spring Boot report the file and the line. The rules for individual properties
/// are in [KvorumProperties], and those for server flags in [ServerSettingCheck].
final class PropertyValueCheck implements ConfigurationPropertiesBindHandlerAdvisor {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{[\\w.-]+}");

  /// A variable in the syntax of a shell, or of Kubernetes, which leaves an unset one in place.
  private static final Pattern FOREIGN_VARIABLE = Pattern.compile("\\$([A-Z]\\w+|\\(\\w+\\))");

  /// What looks like a comment after a value, or in its place. The `#` in `disk #2` is not one.
  private static final Pattern COMMENT = Pattern.compile("\\s#(?!\\d)|^#\\s");

  private static final List<ConfigurationPropertyName> ALL = names("kvorum");
  private static final List<ConfigurationPropertyName> EMBEDDED = names("kvorum.embedded");

  /// The properties that an application's own [KvorumConnectionDetails] replace.
  private static final List<ConfigurationPropertyName> CONNECTION =
      names(
          "kvorum.endpoints",
          "kvorum.ssl-bundle",
          "kvorum.server-name",
          "kvorum.username",
          "kvorum.password",
          "kvorum.password-file",
          "kvorum.token",
          "kvorum.embedded");

  /// The properties that can hold a secret, in which any character may be intended.
  private static final List<ConfigurationPropertyName> SECRETS =
      names("kvorum.password", "kvorum.token", "kvorum.embedded.root-password");

  private static final List<ConfigurationPropertyName> PATHS =
      names("kvorum.password-file", "kvorum.embedded.data-directory", "kvorum.embedded.tls");

  private final Environment environment;
  private final ListableBeanFactory beans;

  PropertyValueCheck(Environment environment, ListableBeanFactory beans) {
    this.environment = environment;
    this.beans = beans;
  }

  @Override
  public BindHandler apply(BindHandler parent) {
    return new AbstractBindHandler(parent) {
      @Override
      public @Nullable Object onSuccess(
          ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object value) {
        // For a group of properties, the context has another property, or none.
        ConfigurationProperty property = context.getConfigurationProperty();
        if (property != null && property.getName().equals(name) && isUsed(name)) {
          check(property, value);
        }
        return super.onSuccess(name, target, context, value);
      }
    };
  }

  /// A test that connects to a temporary cluster still has the production properties, but not the
  /// environment variables that they refer to. Properties that have no effect must not fail it.
  private boolean isUsed(ConfigurationPropertyName name) {
    return isIn(ALL, name)
        && !(isIn(CONNECTION, name) && hasOwnConnectionDetails())
        && !(isIn(EMBEDDED, name) && hasEndpoints());
  }

  private boolean hasOwnConnectionDetails() {
    return beans.getBeanNamesForType(PropertiesConnectionDetails.class, true, false).length == 0;
  }

  private boolean hasEndpoints() {
    return !Binder.get(environment)
        .bind("kvorum.endpoints", Bindable.listOf(String.class))
        .orElse(List.of())
        .isEmpty();
  }

  private void check(ConfigurationProperty property, Object value) {
    ConfigurationPropertyName name = property.getName();
    Matcher placeholder = PLACEHOLDER.matcher(value.toString());
    Assert.isTrue(
        !placeholder.find(), () -> name + " has the unresolved placeholder " + placeholder.group());
    if (value instanceof Duration duration) {
      Assert.isTrue(!duration.isNegative(), name + " must not be negative");
      Assert.isTrue(hasUnit(property), name + " needs a unit, as in 500ms, 30s, or 1h");
    } else if (value instanceof DataSize) {
      Assert.isTrue(hasUnit(property), name + " needs a unit, as in 512KB or 64MB");
    } else if (value instanceof List<?> items) {
      checkText(name, StringUtils.collectionToCommaDelimitedString(items));
    } else if (value instanceof String text && ServerSettingCheck.PREFIX.isAncestorOf(name)) {
      checkSetting(name, text);
    } else if (value instanceof String text && !isIn(SECRETS, name)) {
      checkText(name, text);
      if (isIn(PATHS, name)) {
        checkPath(name, text);
      }
    }
  }

  private void checkSetting(ConfigurationPropertyName name, String text) {
    var setting = new ServerSettingCheck(name);
    if (!setting.isSecret()) {
      checkText(name, text);
    }
    if (setting.isPath()) {
      checkPath(name, text);
    }
    setting.check(text, Binder.get(environment));
  }

  /// Zero needs none, because it is the same in every unit.
  private boolean hasUnit(ConfigurationProperty property) {
    String written = environment.resolvePlaceholders(property.getValue().toString());
    return !written.strip().matches("[+-]?0*[1-9]\\d*");
  }

  /// A properties file keeps quotes, trailing spaces, and trailing comments. With any of them, a
  /// name would silently differ from the same name elsewhere.
  private static void checkText(ConfigurationPropertyName name, String text) {
    Assert.isTrue(!text.matches("([\"']).*\\1"), name + " must not be in quotes");
    Assert.isTrue(text.equals(text.strip()), name + " must not start or end with whitespace");
    Assert.isTrue(
        !COMMENT.matcher(text).find(),
        name + " must not end with a comment; put it on a line of its own");
    Matcher variable = FOREIGN_VARIABLE.matcher(text);
    Assert.isTrue(
        !variable.find(),
        () -> name + " has the unresolved variable " + variable.group() + "; write it as ${NAME}");
  }

  /// Nothing expands these prefixes, so each would name a directory in the working directory.
  private static void checkPath(ConfigurationPropertyName name, String path) {
    Assert.isTrue(
        !path.matches("(~|file:|classpath:).*"),
        name + " must be a plain path, such as ${user.home}/data, but is " + path);
  }

  private static boolean isIn(
      List<ConfigurationPropertyName> groups, ConfigurationPropertyName name) {
    return groups.stream().anyMatch(group -> group.equals(name) || group.isAncestorOf(name));
  }

  private static List<ConfigurationPropertyName> names(String... names) {
    return Stream.of(names).map(ConfigurationPropertyName::of).toList();
  }
}
