package io.kvorum.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/// Proxies the beans that have [LeaderOnly] methods.
final class LeaderOnlyPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor {
  private final ListableBeanFactory beans;

  LeaderOnlyPostProcessor(ListableBeanFactory beans) {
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

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    Class<?> type = AopUtils.getTargetClass(bean);
    if (isEligible(type)) {
      ReflectionUtils.doWithMethods(
          type,
          this::check,
          method -> AnnotatedElementUtils.hasAnnotation(method, LeaderOnly.class));
    }
    return super.postProcessAfterInitialization(bean, name);
  }

  /// A method that the proxy cannot intercept would run on every instance.
  private void check(Method method) {
    int forbidden = Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL;
    Assert.state(
        method.getReturnType() == void.class && (method.getModifiers() & forbidden) == 0,
        "a @LeaderOnly method must return void, and not be private, static, or final: " + method);
    Assert.state(
        beans.getBeanNamesForType(LeaderElection.class, true, false).length > 0,
        "@LeaderOnly requires the property kvorum.election: " + method);
  }
}
