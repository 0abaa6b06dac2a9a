package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.List;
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
import org.springframework.core.env.SystemEnvironmentPropertySource;

class PropertyValuesTest {
  private static final String SETTINGS = "kvorum.embedded.settings.";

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
          kvorum.namespace               | a/ # prod   | must not end with a comment
          kvorum.namespace               | '# none'    | must not end with a comment
          kvorum.election                | jobs #prod  | must not end with a comment
          kvorum.endpoints               | n1,n2 # eu  | must not end with a comment
          kvorum.endpoints               | "n1,n2"     | must not be in quotes
          kvorum.endpoints               | n1,$SECOND  | has the unresolved variable $SECOND
          """)
  void unintendedValue_bound_isRejected(String name, String value, String reason) {
    assertRejected(name, value, name + " " + reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"~/data", "file:/var/data", "classpath:data"})
  void locationThatIsNoPlainPath_bound_isRejected(String location) {
    for (String name :
        List.of(
            "kvorum.embedded.data-directory",
            "kvorum.embedded.tls.private-key",
            SETTINGS + "archive",
            SETTINGS + "wal-dir",
            SETTINGS + "bootstrap-marker")) {
      assertRejected(name, location, name + " must be a plain path");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          archive                     | "$BACKUP_DIR" | must not be in quotes
          archive                     | $BACKUP_DIR   | has the unresolved variable $BACKUP_DIR
          audit-log                   | audit # prod  | must not end with a comment
          name                        | b             | is set by kvorum.instance-name
          data-dir                    | other         | is set by kvorum.embedded.data-directory
          data.dir                    | other         | is set by kvorum.embedded.data-directory
          initial-cluster             | a=http://a:1  | is set by kvorum.embedded.members
          advertise-client-urls       | http://a:1    | is set by kvorum.embedded.members
          listen-peer-urls            | http://[::]:1 | is set by kvorum.embedded.members and
          cert-file                   | member.crt    | requires kvorum.embedded.tls
          peer-trusted-ca-file        | ca.crt        | requires kvorum.embedded.tls
          quota-backend-bytes         | 8GB           | takes a number of bytes, without a unit
          max-request-bytes           | 1.5M          | takes a number of bytes, without a unit
          quota-backend-bytes         | 8             | takes a number of bytes, and 8 is too few
          quota-backend-bytes         | 8192          | takes a number of bytes, and 8192 is too few
          kvorum-storage-memory-bytes | 512           | takes a number of bytes, and 512 is too few
          max-request-bytes           | 10            | takes a number of bytes, and 10 is too few
          """)
  void unintendedSetting_bound_isRejected(String flag, String value, String reason) {
    assertRejected(SETTINGS + flag, value, SETTINGS + flag + " " + reason);
  }

  @Test
  void reservedSettingInEnvironmentVariable_bound_isRejected() {
    var variables =
        new SystemEnvironmentPropertySource(
            "test-systemEnvironment", Map.of("KVORUM_EMBEDDED_SETTINGS_DATA_DIR", "other"));

    assertRejected(runnerWith(variables), "is set by kvorum.embedded.data-directory");
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto-compaction-retention=0", "auto-compaction-mode=revision"})
  void compactionSetting_boundWithHistoryRetention_isRejected(String setting) {
    assertRejected(
        runner.withPropertyValues("kvorum.embedded.history-retention=8h", SETTINGS + setting),
        "conflicts with kvorum.embedded.history-retention");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "archive=s3://bucket/prefix",
        "archive=/mnt/disk #2/~old#new",
        "cors=file://",
        "join-password=\"$ECRET #!\"",
        "standby-user=root:$ECRET",
        "quota-backend-bytes=8589934592",
        "quota-backend-bytes=0x2_0000_0000",
        "quota-backend-bytes=0",
        "quota-backend-bytes=-1",
        "max-key-bytes=64",
        "auto-compaction-retention=0",
        "initial-cluster-token=billing",
        "listen-metrics-urls=http://0.0.0.0:9090"
      })
  void intendedSetting_bound_isAccepted(String setting) {
    runner
        .withPropertyValues(SETTINGS + setting)
        .run(context -> assertThat(context).getBean(KvorumProperties.class).isNotNull());
  }

  @Test
  void separateCaForPeers_boundWithTls_isAccepted() {
    runner
        .withPropertyValues(
            "kvorum.embedded.tls.certificate=member.crt",
            "kvorum.embedded.tls.private-key=member.key",
            "kvorum.embedded.tls.trusted-cas=ca.crt",
            SETTINGS + "peer-trusted-ca-file=peers.crt")
        .run(context -> assertThat(context).getBean(KvorumProperties.class).isNotNull());
  }

  @Test
  void instanceNameThatDiffersFromAMembersInCase_started_isRejected() {
    assertRejected(
        runner.withPropertyValues("kvorum.instance-name=A"),
        "the instance name A differs only in case from the member a");
  }

  @Test
  void endpointThatIsOnlyAPort_clientCreated_isRejected() {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(KvorumAutoConfiguration.class))
        .withPropertyValues("kvorum.endpoints=45500")
        .run(context ->
            assertThat(context).getFailure().hasRootCauseMessage("expected host:port, got 45500"));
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
        .run(context ->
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
    assertRejected(runnerWith(new MapPropertySource("value", Map.of(name, value))), message);
  }

  private static void assertRejected(ApplicationContextRunner runner, String message) {
    runner.run(
        context -> assertThat(context).getFailure().rootCause().hasMessageContaining(message));
  }

  private ApplicationContextRunner runnerWith(MapPropertySource source) {
    return runner.withInitializer(
        context -> context.getEnvironment().getPropertySources().addFirst(source));
  }

  @ConfigurationProperties("billing")
  record Billing(Duration delay) {}

  @EnableConfigurationProperties(Billing.class)
  static class BillingConfiguration {}
}
