package io.kvorum.spring;

import static io.kvorum.spring.Instances.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.KvorumTest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;

/// Drives Spring's test framework through several test classes, as JUnit would. The consumer
/// projects run real ones.
@KvorumTest(endpointsProperty = "kvorum.endpoints")
class CachedContextIT {
  private final List<TestContextManager> managers = new ArrayList<>();

  @AfterEach
  void closeContexts() {
    managers.forEach(manager -> manager.getTestContext().markApplicationContextDirty(null));
  }

  @Test
  void classesWithDifferentProperties_runInTurn_eachLeads() throws Exception {
    for (TestClass test : List.of(new First(), new Second(), new LikeFirst())) {
      TestContextManager manager = begin(test);

      eventually(test.election::isLeader); // Spring has paused the context of the previous class

      manager.afterTestClass();
    }
  }

  @Test
  void classesThatShareAContext_oneFinishes_theOtherKeepsCampaigning() throws Exception {
    TestClass remaining = new First();
    begin(remaining);

    begin(new LikeFirst()).afterTestClass();

    assertThat(remaining.election.isRunning()).isTrue();
  }

  private TestContextManager begin(TestClass test) throws Exception {
    TestContextManager manager = new TestContextManager(test.getClass());
    managers.add(manager);
    manager.beforeTestClass();
    manager.prepareTestInstance(test);
    return manager;
  }

  @ContextConfiguration(classes = KvorumAutoConfiguration.class)
  @TestPropertySource(properties = {"kvorum.election=scheduler", "kvorum.instance-name=a"})
  abstract static class TestClass {
    @Autowired LeaderElection election;
  }

  static class First extends TestClass {}

  static class LikeFirst extends TestClass {}

  @TestPropertySource(properties = "kvorum.instance-name=b")
  static class Second extends TestClass {}
}
