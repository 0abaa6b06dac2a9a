package io.kvorum.cli.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Any configuration file either configures a member or is rejected with a message.
class ConfigFileFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return Stream.of(
            """
            name: n1
            pre-vote: yes
            quota-backend-bytes: 8.589934592e+09
            grpc-keepalive-interval: 3_000_000_000
            listen-client-urls: http://127.0.0.1:2379,unix://socket:0
            initial-cluster: n1=http://localhost:2380
            auto-compaction-retention: 8h
            auth-token: jwt,sign-method=HS256,priv-key=key,ttl=5m
            feature-gates: InitialCorruptCheck=true
            log-outputs: [stderr, member.log]
            enable-log-rotation: on
            log-rotation-config-json: '{"maxsize": 1}'
            """,
            """
            tls: &tls {cert-file: a.crt, key-file: a.key, allowed-cn: [a, !!binary Yg==]}
            client-transport-security: *tls
            peer-transport-security:
              <<: [*tls, {client-cert-auth: !!bool "on"}]
              trusted-ca-file: >-
                ca.crt
            ---
            ignored: "\\u00e9"
            """,
            """
            {"discovery-config": {"token": "t", "client": {"endpoints": ["a:1"],
              "auth": {"username": "u", "password": "p"}, "secure": {"insecure-transport": false}}}}
            """,
            "a: " + "[".repeat(500))
        .map(seed -> seed.getBytes(UTF_8))
        .toList();
  }

  @Override
  public void fuzz(byte[] input) throws IOException {
    Path file = Files.createTempFile("kvorum-fuzz-", ".yaml");
    try {
      Files.write(file, input);

      CommandLine parsed =
          ServerFlags.parse(List.of("--config-file=" + file), Map.of(), Optional::empty);

      assertThat(parsed).isInstanceOfAny(CommandLine.Run.class, CommandLine.Fail.class);
      if (parsed instanceof CommandLine.Run run) {
        var _ = MemberConfig.of(run.settings(), UnaryOperator.identity());
      }
    } catch (ConfigException _) {
      // the settings conflict
    } finally {
      Files.delete(file);
    }
  }
}
