package io.kvorum.spring;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.properties.ConfigurationPropertiesRebinder;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/// Tells Spring Cloud that the environment has changed. Loaded only if the application has it.
final class BeanRefresh {
  private BeanRefresh() {}

  /// Binds the `@ConfigurationProperties` again, and replaces the `@RefreshScope` beans.
  ///
  /// Those are created now instead of on their next use. A failure then reaches the caller, and no
  /// bean is created while the next change is being installed, which could mix the two.
  static void run(ConfigurableApplicationContext context, Set<String> changed) {
    context
        .getBeanProvider(ConfigurationPropertiesRebinder.class)
        .ifAvailable(rebinder -> rebind(rebinder, context, changed));
    // With the context as its source, this event would make Spring Cloud rebind every bean.
    context.publishEvent(new EnvironmentChangeEvent(context.getEnvironment(), changed));
    context.getBeanProvider(RefreshScope.class).ifAvailable(RefreshScope::refreshAll);
    for (String name : context.getBeanDefinitionNames()) {
      BeanDefinition definition = context.getBeanFactory().getBeanDefinition(name);
      if (ConfigCheck.isRefreshScoped(definition) && !definition.isLazyInit()) {
        var unused = context.getBean(name);
      }
    }
  }

  /// Rebinding Spring Boot's own dozens of beans would take most of a refresh's time, so those that
  /// cannot have changed are skipped. A property with a placeholder can depend on any other.
  private static void rebind(
      ConfigurationPropertiesRebinder rebinder,
      ConfigurableApplicationContext context,
      Set<String> changed) {
    List<ConfigurationPropertyName> suspects =
        Stream.concat(
                changed.stream(),
                context.getEnvironment().getPropertySources().stream()
                    .flatMap(BeanRefresh::withPlaceholders))
            .map(name -> ConfigurationPropertyName.adapt(name, '.'))
            .toList();
    for (String bean : rebinder.getBeanNames()) {
      ConfigurationProperties annotation =
          context.containsBean(bean)
              ? context.findAnnotationOnBean(bean, ConfigurationProperties.class, false)
              : null;
      ConfigurationPropertyName prefix =
          ConfigurationPropertyName.of(annotation == null ? "" : annotation.prefix());
      if (suspects.stream().anyMatch(prefix::isAncestorOf)) {
        rebinder.rebind(bean);
      }
    }
  }

  private static Stream<String> withPlaceholders(PropertySource<?> source) {
    if (!(source instanceof EnumerablePropertySource<?> properties)) {
      return Stream.empty();
    }
    return Stream.of(properties.getPropertyNames())
        .filter(name -> String.valueOf(properties.getProperty(name)).contains("${"))
        .map(name ->
            source instanceof SystemEnvironmentPropertySource ? name.replace('_', '.') : name);
  }
}
