package io.kvorum.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.context.Lifecycle;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/// Proxies the beans that have [LeaderOnly] methods.
final class LeaderOnlyPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor {
  /// Marks lifecycle callbacks and listeners. Kafka's, JMS's, and AMQP's have `@MessageMapping`.
  private static final List<String> CALLBACK_ANNOTATIONS =
      List.of(
          "jakarta.annotation.PostConstruct",
          "jakarta.annotation.PreDestroy",
          "org.springframework.context.event.EventListener",
          "org.springframework.integration.annotation.ServiceActivator",
          "org.springframework.messaging.handler.annotation.MessageMapping",
          "org.springframework.web.bind.annotation.RequestMapping");

  private static final List<Class<?>> CALLBACK_INTERFACES =
      List.of(
          InitializingBean.class,
          SmartInitializingSingleton.class,
          Lifecycle.class,
          DisposableBean.class,
          AutoCloseable.class);

  private final ConfigurableListableBeanFactory beans;

  /// Cached, because the search reads class files, and a prototype is checked for every instance.
  private final Map<Class<?>, Optional<String>> selfInvocations = new ConcurrentHashMap<>();

  LeaderOnlyPostProcessor(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
    // Looked up late, so that the client is not created before the other post-processors.
    var election = SingletonSupplier.of(() -> beans.getBean(LeaderElection.class));
    MethodInterceptor advice =
        invocation -> {
          election.obtain().runIfLeader(invocation);
          return null;
        };
    advisor =
        new DefaultPointcutAdvisor(
            new AnnotationMatchingPointcut(null, LeaderOnly.class, /* checkInherited= */ true),
            advice);
    setProxyTargetClass(true);
    // The advice runs outside of a transaction, but on the thread of an @Async method, and
    // @Scheduled calls the proxy.
    setBeforeExistingAdvisors(true);
    setOrder(LOWEST_PRECEDENCE - 1);
  }

  /// Rejects an initializer before it runs.
  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    checkMethods(bean, name);
    return bean;
  }

  /// This is the only callback for the product of a factory bean.
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    checkMethods(bean, name);
    return super.postProcessAfterInitialization(bean, name);
  }

  private void checkMethods(Object bean, String name) {
    Class<?> type = AopUtils.getTargetClass(bean);
    if (isEligible(type)) {
      Class<?> userClass = ClassUtils.getUserClass(type);
      Set<String> names = new HashSet<>();
      ReflectionUtils.doWithMethods(
          type,
          method -> {
            check(method, userClass, name);
            names.add(method.getName());
          },
          method -> AnnotatedElementUtils.hasAnnotation(method, LeaderOnly.class));
      checkCallers(userClass, names);
    }
  }

  private void checkCallers(Class<?> type, Set<String> methodNames) {
    Optional<String> call =
        selfInvocations.computeIfAbsent(type, unused -> SelfInvocations.find(type, methodNames));
    if (call.isPresent()) {
      throw new IllegalStateException(
          "a @LeaderOnly method must not be called on `this`, which would run it on every"
              + " instance, but "
              + call.get()
              + " that way; move the method to another bean, and call it there");
    }
  }

  /// A call that bypasses the proxy would run on every instance, and one that carries a message
  /// would be lost on all but the leader.
  private void check(Method method, Class<?> type, String beanName) {
    Assert.state(
        (method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) == 0,
        "a @LeaderOnly method must not be private, static, or final: " + method);
    Assert.state(
        (method.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
            || method.getDeclaringClass().getPackage().equals(type.getPackage()),
        "a @LeaderOnly method must be public or protected if another package inherits it: "
            + method);
    Assert.state(
        !isCallback(method, type) && !isInitOrDestroyMethod(method.getName(), beanName),
        "a @LeaderOnly method must not be a listener or a lifecycle callback: " + method);
    Assert.state(
        method.getReturnType() == void.class && method.getParameterCount() == 0,
        "a @LeaderOnly method must return void and have no parameters: " + method);
    Assert.state(
        beans.getBean(KvorumProperties.class).election() != null,
        "@LeaderOnly requires the property kvorum.election: " + method);
  }

  private static boolean isCallback(Method method, Class<?> type) {
    MergedAnnotations annotations = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
    return CALLBACK_ANNOTATIONS.stream().anyMatch(annotations::isPresent)
        || CALLBACK_INTERFACES.stream()
            .anyMatch(api -> api.isAssignableFrom(type) && ClassUtils.hasMethod(api, method));
  }

  private boolean isInitOrDestroyMethod(String method, String beanName) {
    return beans.containsBeanDefinition(beanName)
        && beans.getMergedBeanDefinition(beanName) instanceof AbstractBeanDefinition definition
        && (ObjectUtils.containsElement(definition.getInitMethodNames(), method)
            || ObjectUtils.containsElement(definition.getDestroyMethodNames(), method));
  }
}
