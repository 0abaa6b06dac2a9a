package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.FlagSyntax;
import io.kvorum.cli.ctl.flag.Given;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The meanings and error texts of the flags for TLS in spec/operations.md §4.1.
class TlsFlagsTest {
  @TempDir private Path directory;
  private Path file;

  @BeforeEach
  void createFile() throws IOException {
    file = Files.createFile(directory.resolve("f"));
  }

  /// Parses flags of `make-mirror`. `FILE` stands for a file that exists.
  private Given parse(String line) {
    List<Flag> flags = new ArrayList<>(MakeMirrorCommand.command().flags());
    flags.addAll(GlobalFlags.ALL);
    String words = line.replace("FILE", file.toString());
    return FlagSyntax.parse(words.isEmpty() ? List.of() : List.of(words.split(" ")), flags);
  }

  @ParameterizedTest
  @CsvSource({
    "'', a:1, a:1",
    "--insecure-transport=false, a:1, https://a:1",
    "--insecure-skip-tls-verify, a:1, https://a:1",
    "--cacert=FILE, a:1, https://a:1",
    "--cert=FILE --key=FILE, a:1, https://a:1",
    "--cacert=FILE, http://a:1, http://a:1",
    "'', https://a:1, https://a:1",
    "--dest-cacert=FILE, a:1, a:1",
  })
  void endpoint_withFlags_isEncryptedIfItsUrlOrAFlagSaysSo(
      String flags, String endpoint, String url) {
    assertThat(TlsFlags.of(parse(flags)).url(endpoint)).isEqualTo(url);
  }

  @ParameterizedTest
  @CsvSource({
    "'', a:1",
    "--cacert=FILE, a:1",
    "--insecure-skip-tls-verify, a:1",
    "--dest-cacert=FILE, https://a:1",
    "--dest-insecure-transport=false, https://a:1",
  })
  void destinationOfAMirror_withFlags_hasItsOwn(String flags, String url) {
    TlsFlags destination = TlsFlags.ofOther(parse(flags), "dest-");

    assertThat(destination.url("a:1")).isEqualTo(url);
    assertThat(destination.trustsAnyServer()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--cert=no-file|KeyFile and CertFile must both be present[key: , cert: no-file]",
        "--key=no-file|KeyFile and CertFile must both be present[key: no-file, cert: ]",
        "--cacert=no-file|open no-file: no such file or directory",
        "--cert=FILE --key=no-file|open no-file: no such file or directory",
        "--cert=|empty string is passed to --cert option",
        "--cacert=|empty string is passed to --cacert option",
      })
  void flagsThatDoNotFit_used_failLikeEtcdctl(String flags, String text) {
    assertThatThrownBy(() -> TlsFlags.of(parse(flags)))
        .isInstanceOfSatisfying(
            Failure.class, failure -> assertThat(failure.status()).isEqualTo(Failure.BAD_ARGUMENTS))
        .hasMessage(text);
  }

  @Test
  void variables_set_countLikeFlags() {
    Given given = GlobalFlags.withEnvironment(parse(""), Map.of("ETCDCTL_CACERT", file.toString()));

    assertThat(TlsFlags.of(given).authorities()).contains(file);
  }

  @Test
  void discoveredServers_withoutInsecureDiscovery_needACertificateForTheDomain() {
    String domain = "--discovery-srv=example.com";

    assertThat(TlsFlags.of(parse(domain)).serverName()).isEmpty();
    assertThat(TlsFlags.of(parse(domain + " --insecure-discovery=false")).serverName())
        .contains("example.com");
  }
}
