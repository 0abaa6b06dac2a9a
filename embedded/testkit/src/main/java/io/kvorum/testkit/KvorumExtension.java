package io.kvorum.testkit;

import static java.util.stream.Collectors.joining;

import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import java.net.URI;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;
import org.junit.platform.commons.support.AnnotationSupport;
import org.opentest4j.TestAbortedException;

/// Implements [KvorumTest]. The annotation's resource lock keeps callbacks from running
/// concurrently.
final class KvorumExtension
    implements TestInstancePreConstructCallback,
        BeforeAllCallback,
        BeforeEachCallback,
        ParameterResolver,
        AfterEachCallback,
        AfterAllCallback {
  private static final Namespace NAMESPACE = Namespace.create(KvorumExtension.class);

  /// A class with the `PER_CLASS` lifecycle is instantiated before [#beforeAll] is called.
  @Override
  public void preConstructTestInstance(
      TestInstanceFactoryContext factoryContext, ExtensionContext context) {
    prepare(context);
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    prepare(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    prepare(context);
    clusters(context).reset(annotation(context));
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestCluster.class;
  }

  @Override
  public TestCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return clusters(context).getOrStart(annotation(context));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    finish(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    finish(context);
  }

  /// Starts the cluster if necessary, and publishes its endpoints for the lifetime of `context`.
  private static void prepare(ExtensionContext context) {
    KvorumTest annotation = annotation(context);
    TestCluster kvorum = clusters(context).getOrStart(annotation);
    String property = annotation.endpointsProperty();
    Store store = context.getStore(NAMESPACE);
    // A store inherits its parent's values, so the key has to identify the context.
    if (!property.isEmpty() && store.get(context.getUniqueId()) == null) {
      String endpoints = kvorum.endpoints().stream().map(URI::toString).collect(joining(","));
      store.put(context.getUniqueId(), setProperty(property, endpoints));
    }
  }

  /// Returns a resource that restores the previous value.
  private static StoredResource setProperty(String name, String value) {
    String previous = System.setProperty(name, value);
    return previous == null
        ? () -> System.clearProperty(name)
        : () -> System.setProperty(name, previous);
  }

  /// Leaves the cluster healthy for the constructors and class-level methods that run next.
  private static void finish(ExtensionContext context) {
    KvorumTest annotation = annotation(context);
    SharedClusters clusters = clusters(context);
    try {
      if (context.getExecutionException().filter(KvorumExtension::isFailure).isPresent()) {
        clusters.find(annotation).ifPresent(kvorum -> printLogs(kvorum, context.getDisplayName()));
      }
    } finally {
      clusters.reset(annotation);
    }
  }

  private static boolean isFailure(Throwable thrown) {
    return !(thrown instanceof TestAbortedException);
  }

  private static void printLogs(TestCluster kvorum, String testName) {
    StringBuilder report = new StringBuilder();
    for (TestMember member : kvorum.members()) {
      report.append("%s failed. Recent logs of member %s:%n".formatted(testName, member.name()));
      member.recentLogs().forEach(line -> report.append("  %s%n".formatted(line)));
    }
    System.err.print(report);
  }

  /// Returns the annotation of the innermost class that has one.
  private static KvorumTest annotation(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getTestClass(), KvorumTest.class)
        .orElseGet(() -> annotation(context.getParent().orElseThrow()));
  }

  private static SharedClusters clusters(ExtensionContext context) {
    // JUnit 5 has no computeIfAbsent, and JUnit 6 deprecates getOrComputeIfAbsent.
    Store store = context.getRoot().getStore(NAMESPACE);
    SharedClusters clusters = store.get(SharedClusters.class, SharedClusters.class);
    if (clusters == null) {
      clusters = new SharedClusters();
      store.put(SharedClusters.class, clusters);
    }
    return clusters;
  }
}
