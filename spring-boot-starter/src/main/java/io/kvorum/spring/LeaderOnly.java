package io.kvorum.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Runs a bean's method only on the instance that leads the [LeaderElection]. On any other, a call
/// returns without effect. It is meant for `@Scheduled` methods.
///
/// If leadership is lost, the method's thread is interrupted, and the instance does not campaign
/// again until the method has returned. Another instance can lead meanwhile, so the method must
/// fence its writes with [LeaderElection#permit]. An [InterruptedException], or a call to the
/// client that fails because the term has ended, is logged and not rethrown. A Spring transaction
/// on the method's thread rolls back if the term has ended by the time it would commit.
///
/// The method must return `void`, have no parameters, and be overridable in the bean's package. It
/// must not be a listener, a request handler, or a lifecycle callback. As with `@Transactional`, a
/// call on `this`, including `this::method`, would bypass the annotation, so only the bean's other
/// `@LeaderOnly` methods may make one. Otherwise, or if `kvorum.election` is not set, the
/// application fails to start.
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface LeaderOnly {}
