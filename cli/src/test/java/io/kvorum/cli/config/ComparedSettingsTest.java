package io.kvorum.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks what a member of the `kvorum` program publishes about its settings.
class ComparedSettingsTest {
  private static final String TLS =
      "cert-file=c key-file=k trusted-ca-file=ca listen-client-urls=unixs://c peer-cert-file=c"
          + " peer-key-file=k peer-trusted-ca-file=ca listen-peer-urls=unixs://p";

  /// @param flags pairs of the form `name=value`, separated by spaces. `TLS` stands for those that
  ///   require certificates from clients and peers
  private static Map<String, String> published(String flags) {
    var values = new SettingValues(ProgramSettings.TABLE);
    for (String flag : flags.replace("TLS", TLS).split(" ", -1)) {
      String[] parts = flag.split("=", 2);
      values.set(parts[0], parts[1]);
    }
    var _ = MemberConfig.of(values, UnaryOperator.identity());
    return values.describeCompared();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          name=a data-dir=/a leader-priority=1   | name=b data-dir=/b leader-priority=2
          archive=/mnt/a                         | archive=/mnt/b
          archive=s3://bucket/prefix             | archive=s3://bucket/prefix/
          archive=/a archive-recipients=x,y      | archive=/a archive-recipients=y,x
          archive-keep=24 undo-window=1440m      | name=b
          auto-compaction-retention=8            | auto-compaction-retention=480m
          auto-compaction-mode=revision          | auto-compaction-mode=periodic
          cors=http://a,http://b                 | cors=http://b,http://a
          host-whitelist=a                       | host-whitelist=b
          listen-peer-urls=http://10.0.0.1:2380  | name=b
          peer-auto-tls=true listen-peer-urls=http://127.0.0.2:1,http://[::1]:1,unix://a,unixs://b | peer-auto-tls=true listen-peer-urls=https://10.0.0.1:1
          TLS peer-cert-allowed-cn=b,c           | TLS peer-cert-allowed-cn=a,c
          TLS trusted-ca-file=/a/ca.pem          | TLS trusted-ca-file=/b/ca.pem
          auth-token=jwt,sign-method=RS256,pub-key=/a | auth-token=jwt,pub-key=/b,sign-method=RS256
          """)
  void valuesHaveTheSameEffectOrBelongToOneMember_published_areEqual(String one, String other) {
    assertThat(published(one)).isEqualTo(published(other));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          archive-keep              | archive-keep=100                | name=b
          archive                   | archive=s3://bucket/a           | archive=s3://bucket/b
          archive                   | archive=/a                      | name=b
          archive-recipients        | archive=/a archive-recipients=x | archive=/a archive-recipients=y
          auto-compaction-retention | auto-compaction-retention=8     | auto-compaction-retention=8 auto-compaction-mode=revision
          listen-peer-urls          | peer-auto-tls=true listen-peer-urls=http://0.0.0.0:1,https://0.0.0.0:2 | peer-auto-tls=true listen-peer-urls=https://0.0.0.0:1
          listen-client-http-urls   | TLS listen-client-http-urls=http://10.0.0.1:1 | TLS
          listen-client-urls        | TLS listen-client-urls=http://[::]:1,https://[::]:1 | TLS
          undo-window               | undo-window=0                   | name=b
          host-whitelist            | host-whitelist=a                | host-whitelist=a,*
          client-crl-file           | TLS client-crl-file=/crl        | TLS
          peer-skip-client-san-verification | experimental-peer-skip-client-san-verification=true | name=b
          """)
  void valuesHaveDifferentEffects_published_differInThatSetting(
      String setting, String one, String other) {
    Map<String, String> first = published(one);
    Map<String, String> second = published(other);

    assertThat(first.keySet())
        .filteredOn(name -> !first.getOrDefault(name, "").equals(second.get(name)))
        .containsExactly(setting);
  }

  /// Equal results show that not even a hash of the secret is published.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "archive=s3://name:SECRET@bucket/prefix",
        "archive=s3://name:a/SECRET@bucket/prefix?token=SECRET",
        "archive-recipients=SECRET",
        "cors=https://name:SECRET@example.com",
        "auth-token=jwt,sign-method=HS256,priv-key=SECRET,password=SECRET",
        "standby-of=http://name:SECRET@a:2379 standby-user=root:SECRET standby-password=SECRET"
      })
  void credentialsDiffer_published_areEqual(String flags) {
    assertThat(published(flags)).isEqualTo(published(flags.replace("SECRET", "other")));
  }

  @Test
  void secretSettings_compared_areOnlyThoseThatAreSecretAsAPrecaution() {
    List<String> compared =
        ProgramSettings.TABLE.all().stream()
            .filter(it -> it.isSecret() && it.comparison().isCompared())
            .map(Setting::name)
            .toList();

    assertThat(compared).containsExactly("archive", "archive-recipients");
  }

  @Test
  void longListsDifferAtTheEnd_published_areBoundedAndDiffer() {
    String flag = "cors=http://" + "a".repeat(1000);

    assertThat(published(flag + "1").get("cors"))
        .hasSize(256)
        .isNotEqualTo(published(flag + "2").get("cors"));
  }
}
