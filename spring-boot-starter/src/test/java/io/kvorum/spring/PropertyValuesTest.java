package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;

class PropertyValuesTest {
  /// Its instance is only a client, and lazy initialization keeps that from connecting.
  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(KvorumAutoConfiguration.class))
          .withBean(LazyInitializationBeanFactoryPostProcessor.class)
          .withPropertyValues("kvorum.instance-name=z", "kvorum.embedded.members=a.example");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kvorum.endpoints",
        "kvorum.endpoints[0]",
        "kvorum.namespace",
        "kvorum.ssl-bundle",
        "kvorum.server-name",
        "kvorum.username",
        "kvorum.password",
        "kvorum.token",
        "kvorum.instance-name",
        "kvorum.election",
        "kvorum.embedded.members",
        "kvorum.embedded.data-directory",
        "kvorum.embedded.listen-address",
        "kvorum.embedded.tls.certificate",
        "kvorum.embedded.root-password",
        "kvorum.embedded.settings.bootstrap-marker"
      })
  void unsetVariable_bound_isRejected(String name) {
    assertRejected(name, "app-${POD_NAME}", name + " has the unresolved placeholder ${POD_NAME}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kvorum.timeout",
        "kvorum.session-ttl",
        "kvorum.max-response-size",
        "kvorum.health-timeout",
        "kvorum.shutdown-timeout",
        "kvorum.embedded.startup-timeout",
        "kvorum.embedded.history-retention"
      })
  void numberWithoutUnit_bound_isRejected(String name) {
    assertRejected(name, "30", name + " needs a unit");
    assertRejected(name, 30, name + " needs a unit"); // as in YAML
    assertRejected(name, "${UNSET:30}", name + " needs a unit");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          kvorum.session-ttl             | 30ms        | must be at least 1s
          kvorum.timeout                 | 0           | must be positive
          kvorum.health-timeout          | 0s          | must be positive
          kvorum.shutdown-timeout        | -1s         | must not be negative
          kvorum.max-response-size       | 2GB         | must be positive, and less than 2GB
          kvorum.election                | true        | must be the name of an election
          kvorum.election                | false       | must be the name of an election
          kvorum.election                | ''          | must be the name of an election
          kvorum.instance-name           | ${UNSET:}   | must not be empty
          kvorum.instance-name           | 'a '        | must not start or end with whitespace
          kvorum.instance-name           | $(POD_NAME) | has the unresolved variable $(POD_NAME)
          kvorum.embedded.data-directory | $HOME/data  | has the unresolved variable $HOME
          kvorum.namespace               | "billing/"  | must not be in quotes
          """)
  void unintendedValue_bound_isRejected(String name, String value, String reason) {
    assertRejected(name, value, name + " " + reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"~/data", "file:/var/data", "classpath:data"})
  void dataDirectoryThatIsNoPlainPath_memberCreated_isRejected(String directory) {
    runner
        .withPropertyValues("kvorum.instance-name=a", "kvorum.embedded.data-directory=" + directory)
        .run(context -> assertThat(context).getFailure().hasMessageContaining("a plain path"));
  }

  @Test
  void intendedValues_bound_areAccepted() {
    runner
        .withPropertyValues(
            "kvorum.session-ttl=${UNSET:30}s",
            "kvorum.timeout=PT5S",
            "kvorum.shutdown-timeout=0",
            "kvorum.namespace=",
            "kvorum.embedded.root-password='$ECRET${'")
        .run(
            context ->
                assertThat(context.getBean(KvorumProperties.class).sessionTtl()).hasSeconds(30));
  }

  @Test
  void endpoints_embeddedPropertiesUnresolved_starts() {
    runner
        .withPropertyValues("kvorum.endpoints=n1", "kvorum.embedded.root-password=${UNSET}")
        .run(context -> assertThat(context).getBean(KvorumProperties.class).isNotNull());
  }

  @Test
  void ownConnectionDetails_connectionPropertiesUnresolved_starts() {
    runner
        .withBean(KvorumConnectionDetails.class, () -> () -> KvorumClient.builder("n1"))
        .withPropertyValues("kvorum.password=${UNSET}", "kvorum.embedded.members=${UNSET}")
        .run(context -> assertThat(context).getBean(KvorumProperties.class).isNotNull());
  }

  @Test
  void applicationsOwnProperty_boundWithoutUnit_isAccepted() {
    runner
        .withUserConfiguration(BillingConfiguration.class)
        .withPropertyValues("billing.delay=30")
        .run(context -> assertThat(context.getBean(Billing.class).delay()).hasMillis(30));
  }

  /// Uses a property source of its own, because the runner would trim the value.
  private void assertRejected(String name, Object value, String message) {
    var source = new MapPropertySource("value", Map.of(name, value));
    runner
        .withInitializer(context -> context.getEnvironment().getPropertySources().addFirst(source))
        .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(message));
  }

  @ConfigurationProperties("billing")
  record Billing(Duration delay) {}

  @EnableConfigurationProperties(Billing.class)
  static class BillingConfiguration {}
}
