package io.kvorum.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.api.Assumptions.abort;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.junit.platform.launcher.listeners.TestExecutionSummary.Failure;

/// Runs the nested fixture classes in a JUnit launcher of their own, and checks the outcome.
@Tag("slow")
class KvorumExtensionIT {
  private static final String PROPERTY = "kvorum.testkit.endpoints";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /// The clusters that the fixtures have received, and their endpoints at the time.
  private static final List<TestCluster> injected = new CopyOnWriteArrayList<>();

  private static final List<List<URI>> endpoints = new CopyOnWriteArrayList<>();

  @AfterEach
  void clear() {
    injected.clear();
    endpoints.clear();
    System.clearProperty(PROPERTY);
  }

  @Test
  void parameters_inEveryPosition_receiveTheSameCluster() {
    assertPasses(1, EveryPosition.class);

    assertThat(endpoints).hasSize(6).containsOnly(endpoints.getFirst());
  }

  @KvorumTest
  static class EveryPosition {
    EveryPosition(TestCluster kvorum) {
      remember(kvorum);
    }

    @BeforeAll
    @AfterAll
    static void aroundClass(TestCluster kvorum) {
      remember(kvorum);
    }

    @BeforeEach
    @AfterEach
    void aroundTest(TestCluster kvorum) {
      remember(kvorum);
    }

    @Test
    void test(TestCluster kvorum) {
      remember(kvorum);
    }
  }

  @Test
  void classesWithEqualSettings_run_shareAClusterUntilTheEnd() {
    assertPasses(6, Writing.class, Inheriting.class);

    assertThat(endpoints).hasSize(6).containsOnly(endpoints.getFirst());
    assertThatIllegalStateException().isThrownBy(injected.getFirst()::members);
  }

  @Test
  void parallelExecution_ofClassesAndMethods_keepsTestsApart() {
    Map<String, String> parallel =
        Map.of(
            "junit.jupiter.execution.parallel.enabled", "true",
            "junit.jupiter.execution.parallel.mode.default", "concurrent",
            "junit.jupiter.execution.parallel.config.strategy", "fixed",
            "junit.jupiter.execution.parallel.config.fixed.parallelism", "4");

    TestExecutionSummary summary = run(parallel, Writing.class, Inheriting.class);

    assertThat(failures(summary)).isEmpty();
    assertThat(endpoints).hasSize(6).containsOnly(endpoints.getFirst());
  }

  @KvorumTest
  static class Writing {
    @RepeatedTest(3)
    void findsOnlyItsOwnKey(TestCluster kvorum) {
      remember(kvorum);
      assertEmptyAndWritable(kvorum);
    }
  }

  static class Inheriting extends Writing {}

  @Test
  void testsThatDamageTheCluster_run_doNotAffectLaterOnes() {
    assertPasses(9, Damaging.class, Writing.class);

    assertThat(endpoints).containsOnly(endpoints.getFirst());
  }

  @KvorumTest
  static class Damaging {
    Damaging(TestCluster kvorum) {
      assertThat(kvorum.members()).allMatch(TestMember::isRunning);
    }

    @BeforeAll
    static void write(TestCluster kvorum) {
      assertEmptyAndWritable(kvorum);
    }

    @BeforeEach
    void check(TestCluster kvorum) {
      remember(kvorum);
      assertEmptyAndWritable(kvorum);
    }

    @RepeatedTest(2)
    void leavesFault(TestCluster kvorum) {
      var _ = kvorum.raiseNoSpace();
    }

    @RepeatedTest(2)
    void leavesThreadInterrupted() {
      Thread.currentThread().interrupt();
    }

    @RepeatedTest(2)
    void leavesMemberCrashed(TestCluster kvorum) {
      kvorum.members().getFirst().crash();
    }

    @AfterAll
    static void stop(TestCluster kvorum) {
      kvorum.members().getFirst().stop();
    }
  }

  @Test
  void testThatClosesTheCluster_run_failsAloneAndTheNextGetsANewOne() {
    TestExecutionSummary summary = run(Map.of(), Closing.class);

    assertThat(summary.getTestsSucceededCount()).isOne();
    assertThat(failures(summary))
        .extracting(Throwable::getMessage)
        .containsExactly("cannot reset the shared cluster: the cluster has been closed");
  }

  @KvorumTest(endpointsProperty = PROPERTY)
  static class Closing {
    @RepeatedTest(2)
    void closesOnce(TestCluster kvorum, RepetitionInfo repetition) {
      assertPublished(kvorum);
      assertEmptyAndWritable(kvorum);
      if (repetition.getCurrentRepetition() == 1) {
        kvorum.close();
      }
    }
  }

  @Test
  void nestedClasses_withAndWithoutAnnotation_useTheInnermostOne() {
    assertPasses(2, Enclosing.class);
  }

  @Retention(RetentionPolicy.RUNTIME)
  @KvorumTest(members = 3, endpointsProperty = PROPERTY)
  @interface ThreeMembers {}

  @ThreeMembers
  static class Enclosing {
    @AfterAll
    static void propertyIsRestored(TestCluster kvorum) {
      assertPublished(kvorum);
    }

    @Nested
    class Unannotated {
      @Test
      void test(TestCluster kvorum) {
        assertThat(kvorum.members()).hasSize(3);
        assertPublished(kvorum);
      }
    }

    @Nested
    @KvorumTest(tls = true, rootPassword = "secret", endpointsProperty = PROPERTY)
    class Secured {
      @Test
      void test(TestCluster kvorum) {
        assertThat(kvorum.endpoints()).extracting(URI::getScheme).containsExactly("https");
        assertPublished(kvorum);
        try (RpcClient client =
            RpcClient.builder(kvorum.endpoints())
                .trustedCertificates(kvorum.caCertificate())
                .credentials("root", "secret")
                .callTimeout(TIMEOUT)
                .build()) {
          assertThat(client.auth().status().join().getEnabled()).isTrue();
        }
      }
    }
  }

  @Test
  void endpointsProperty_previouslyUnset_isSetBeforeOtherExtensionsAndThenCleared() {
    assertPasses(1, WithFramework.class);

    assertThat(System.getProperty(PROPERTY)).isNull();
  }

  @KvorumTest(endpointsProperty = PROPERTY)
  @ExtendWith(Framework.class)
  static class WithFramework {
    @Test
    void test(TestCluster kvorum) {
      assertPublished(kvorum);
    }
  }

  static class Framework implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) {
      assertThat(System.getProperty(PROPERTY)).startsWith("http://");
    }
  }

  @Test
  void endpointsProperty_withPerClassLifecycle_isSetBeforeConstructionAndThenRestored() {
    System.setProperty(PROPERTY, "previous");

    assertPasses(1, PerClass.class);

    assertThat(System.getProperty(PROPERTY)).isEqualTo("previous");
  }

  @KvorumTest(endpointsProperty = PROPERTY)
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  static class PerClass {
    private final String valueAtConstruction = System.getProperty(PROPERTY);

    @Test
    void test(TestCluster kvorum) {
      assertThat(valueAtConstruction).isEqualTo(kvorum.endpoints().getFirst().toString());
    }
  }

  @Test
  void failedTest_unlikePassedAndAbortedOnes_printsTheLogs() {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(output, true, UTF_8));
    TestExecutionSummary summary;
    try {
      summary = run(Map.of(), Outcomes.class);
    } finally {
      System.setErr(original);
    }

    assertThat(failures(summary)).hasSize(1).hasOnlyElementsOfType(AssertionError.class);
    String lastLogLine = failures(summary).getFirst().getMessage();
    assertThat(output.toString(UTF_8))
        .containsOnlyOnce("Recent logs")
        .contains("fails(TestCluster) failed. Recent logs of member kvorum:", lastLogLine);
  }

  @KvorumTest
  static class Outcomes {
    @Test
    void passes() {}

    @Test
    void aborts() {
      abort();
    }

    @Test
    void fails(TestCluster kvorum) {
      TestMember member = kvorum.leader();
      member.restart();
      throw new AssertionError(member.recentLogs().getLast());
    }
  }

  @Test
  void invalidAttribute_run_failsTheClassWithAConfigurationError() {
    TestExecutionSummary summary = run(Map.of(), NoMembers.class);

    assertThat(failures(summary)).hasSize(1);
    assertThat(failures(summary).getFirst())
        .isInstanceOf(ExtensionConfigurationException.class)
        .hasMessageContainingAll("invalid @KvorumTest", "members")
        .hasNoSuppressedExceptions();
  }

  @KvorumTest(members = 0)
  static class NoMembers {
    @Test
    void test() {}
  }

  private static void remember(TestCluster kvorum) {
    injected.add(kvorum);
    endpoints.add(kvorum.endpoints());
  }

  private static void assertEmptyAndWritable(TestCluster kvorum) {
    try (RpcClient client = RpcClient.builder(kvorum.endpoints()).callTimeout(TIMEOUT).build()) {
      assertThat(client.kv().get(Get.prefix("")).join().getKvsList()).isEmpty();
      client.kv().put("key", "value").join();
      assertThat(client.kv().get("key").join().getKvs(0).getVersion()).isOne();
    }
  }

  private static void assertPublished(TestCluster kvorum) {
    assertThat(System.getProperty(PROPERTY))
        .isEqualTo(kvorum.endpoints().stream().map(URI::toString).collect(joining(",")));
  }

  private static void assertPasses(int testCount, Class<?>... fixtures) {
    TestExecutionSummary summary = run(Map.of(), fixtures);
    assertThat(failures(summary)).isEmpty();
    assertThat(summary.getTestsSucceededCount()).isEqualTo(testCount);
  }

  private static List<Throwable> failures(TestExecutionSummary summary) {
    return summary.getFailures().stream().map(Failure::getException).toList();
  }

  private static TestExecutionSummary run(Map<String, String> configuration, Class<?>... fixtures) {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(Stream.of(fixtures).map(DiscoverySelectors::selectClass).toList())
                .configurationParameters(configuration)
                .build(),
            listener);
    return listener.getSummary();
  }
}
