package io.kvorum.spring;

import java.lang.reflect.Executable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.bind.validation.ValidationBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.boot.logging.LogLevel;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.MethodParameter;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.Validated;

/// Tries a change of the configuration on a copy of the environment, so that no request sees a bad
/// value. It binds a throwaway instance of each `@ConfigurationProperties` type that the change
/// concerns, and converts the log levels and each `@Value` of the `@RefreshScope` beans.
///
/// A trial only imitates Spring, and knows nothing of an application's own bind handlers, for
/// example. So its failure counts only if it passes with the current configuration.
///
/// Confined to the thread `kvorum-config`.
final class ConfigCheck {
  /// No bean has these, but a bad one fails the next start.
  private static final ConfigurationPropertyName LOG_LEVELS =
      ConfigurationPropertyName.of("logging.level");

  private static final List<String> VALIDATORS =
      List.of("configurationPropertiesValidator", "defaultValidator");

  private final ConfigurableEnvironment environment;
  private final ConfigurableListableBeanFactory beans;
  private final ApplicationConversionService converters = new ApplicationConversionService();
  private final List<Trial> trials = new ArrayList<>();

  /// @param prefix the properties that it depends on
  private record Trial(ConfigurationPropertyName prefix, Consumer<ConfigurableEnvironment> action) {
    boolean dependsOn(ConfigurationPropertyName name) {
      return prefix.isEmpty() || prefix.isAncestorOf(name);
    }
  }

  ConfigCheck(ConfigurableApplicationContext context) {
    this.environment = context.getEnvironment();
    this.beans = context.getBeanFactory();
    ApplicationConversionService.addBeans(converters, beans, ConfigurationPropertiesBinding.VALUE);
    trials.add(
        new Trial(
            LOG_LEVELS,
            trial -> {
              var unused =
                  Binder.get(trial).bind(LOG_LEVELS, Bindable.mapOf(String.class, LogLevel.class));
            }));
    for (String name : beans.getBeanDefinitionNames()) {
      BeanDefinition definition = beans.getMergedBeanDefinition(name);
      Class<?> type = definition.isAbstract() ? null : beans.getType(name, false);
      if (type != null) {
        addProperties(name, ClassUtils.getUserClass(type));
        if (isRefreshScoped(definition)) {
          addValues(definition, ClassUtils.getUserClass(type));
        }
      }
    }
  }

  static boolean isRefreshScoped(BeanDefinition definition) {
    return "refresh".equals(definition.getScope());
  }

  /// @param change applies the change to the property sources that it is given
  /// @param changed the names of the properties that it changes
  /// @throws RuntimeException that of the first trial that the change breaks
  void verify(Consumer<MutablePropertySources> change, Set<String> changed) {
    MutablePropertySources sources = new MutablePropertySources();
    environment.getPropertySources().stream()
        .filter(
            source -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source))
        .forEach(sources::addLast);
    change.accept(sources);
    ConfigurableEnvironment candidate = new AbstractEnvironment(sources) {};
    ConfigurationPropertySources.attach(candidate);
    List<ConfigurationPropertyName> names =
        changed.stream().map(name -> ConfigurationPropertyName.adapt(name, '.')).toList();
    for (Trial trial : trials) {
      if (names.stream().anyMatch(trial::dependsOn)) {
        Optional<RuntimeException> failure = failureOf(trial, candidate);
        if (failure.isPresent() && failureOf(trial, environment).isEmpty()) {
          throw failure.get();
        }
      }
    }
  }

  private static Optional<RuntimeException> failureOf(
      Trial trial, ConfigurableEnvironment environment) {
    try {
      trial.action().accept(environment);
      return Optional.empty();
    } catch (RuntimeException e) {
      return Optional.of(e);
    }
  }

  private void addProperties(String bean, Class<?> type) {
    ConfigurationProperties annotation =
        beans.findAnnotationOnBean(bean, ConfigurationProperties.class, false);
    if (annotation == null || annotation.ignoreInvalidFields()) {
      return;
    }
    ConfigurationPropertyName prefix = ConfigurationPropertyName.of(annotation.prefix());
    boolean isValidated = beans.findAnnotationOnBean(bean, Validated.class, false) != null;
    trials.add(
        new Trial(
            prefix,
            trial -> {
              BindHandler handler =
                  annotation.ignoreUnknownFields()
                      ? BindHandler.DEFAULT
                      : new NoUnboundElementsBindHandler(
                          BindHandler.DEFAULT, new UnboundElementsSourceFilter());
              var unused =
                  new Binder(
                          ConfigurationPropertySources.get(trial),
                          new PropertySourcesPlaceholdersResolver(trial),
                          converters)
                      .bindOrCreate(
                          prefix, Bindable.of(type), isValidated ? validating(handler) : handler);
            }));
  }

  private BindHandler validating(BindHandler parent) {
    return new ValidationBindHandler(
        parent,
        VALIDATORS.stream()
            .filter(beans::containsBean)
            .map(name -> beans.getBean(name, Validator.class))
            .toArray(Validator[]::new));
  }

  private void addValues(BeanDefinition definition, Class<?> type) {
    ReflectionUtils.doWithFields(type, field -> addValue(new TypeDescriptor(field)));
    List<Executable> creators = new ArrayList<>(List.of(type.getDeclaredConstructors()));
    if (definition instanceof RootBeanDefinition root) {
      Optional.ofNullable(root.getResolvedFactoryMethod()).ifPresent(creators::add);
    }
    for (Executable creator : creators) {
      for (int i = 0; i < creator.getParameterCount(); i++) {
        addValue(new TypeDescriptor(MethodParameter.forExecutable(creator, i)));
      }
    }
  }

  private void addValue(TypeDescriptor target) {
    Value value = target.getAnnotation(Value.class);
    if (value == null || value.value().contains("#{")) { // an expression can have side effects
      return;
    }
    trials.add(
        new Trial(
            ConfigurationPropertyName.EMPTY,
            trial -> {
              try {
                String text = trial.resolveRequiredPlaceholders(value.value());
                var unused =
                    beans.getTypeConverter().convertIfNecessary(text, target.getType(), target);
              } catch (RuntimeException e) {
                throw new IllegalArgumentException(
                    "Failed to bind " + value.value() + " to " + target.getName(), e);
              }
            }));
  }
}
