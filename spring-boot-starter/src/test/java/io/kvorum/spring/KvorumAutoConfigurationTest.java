package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

class KvorumAutoConfigurationTest {
  /// The consumer projects' `AotTest` also runs the processed application.
  @Test
  void propertiesUnknownDuringTheBuild_processedAheadOfTime_definesTheSameBeans() {
    List<String> withProperties =
        beansAheadOfTime(
            "kvorum.instance-name=a",
            "kvorum.election=scheduler",
            "kvorum.embedded.members=a.example",
            "kvorum.embedded.root-password=secret");

    assertThat(beansAheadOfTime()).isEqualTo(withProperties);
  }

  private static List<String> beansAheadOfTime(String... properties) {
    try (var context = new AnnotationConfigApplicationContext()) {
      TestPropertyValues.of(properties).applyTo(context);
      context.register(KvorumAutoConfiguration.class, KvorumHealthAutoConfiguration.class);
      context.refreshForAotProcessing(new RuntimeHints());
      return List.of(context.getBeanDefinitionNames());
    }
  }
}
