package io.kvorum.testkit;

import io.kvorum.embedded.TestCluster;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

/// Provides a test class with a temporary cluster. Constructors, lifecycle methods, and test
/// methods receive it through a parameter of type [TestCluster].
///
/// ```java
/// @KvorumTest(members = 3)
/// class FailoverTest {
///   @Test
///   void survivesCrash(TestCluster kvorum) {
///     kvorum.leader().crash();
///     use(kvorum.endpoints());
///   }
/// }
/// ```
///
/// Classes with the same [#members], TLS settings, and [#rootPassword] share one cluster, which
/// runs until the end of the test run. It is [reset][TestCluster#reset] before and after each test,
/// so write test data in `@BeforeEach` methods rather than in `@BeforeAll` methods. The extension
/// closes the cluster, and a test that closes it fails. When a test fails, the members' recent logs
/// are printed to standard error.
///
/// The annotation also applies to subclasses and `@Nested` classes that do not have their own, and
/// can be used as a meta-annotation. Under parallel execution, the annotated classes run one test
/// at a time, concurrently with other tests.
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(KvorumExtension.class)
@ResourceLock("io.kvorum.testkit.KvorumTest")
@ResourceLock(Resources.SYSTEM_PROPERTIES)
public @interface KvorumTest {
  /// The size of the cluster, from 1 to 7.
  int members() default 1;

  /// Whether clients connect over TLS. They must trust [TestCluster#caCertificate()].
  boolean tls() default false;

  /// Whether clients must present a [certificate][TestCluster#clientCertificate]. Implies [#tls].
  boolean clientCertificates() default false;

  /// The password of the user `root`. If empty, authentication is disabled.
  String rootPassword() default "";

  /// The name of a system property to set to the comma-separated
  /// [endpoints][TestCluster#endpoints()]. If empty, none is set.
  ///
  /// The property is set before the class is instantiated, and before the `BeforeAllCallback` of
  /// any extension that is declared after this annotation. Its previous value is restored when the
  /// class has finished.
  String endpointsProperty() default "";
}
