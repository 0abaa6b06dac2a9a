package io.kvorum.archive.provider;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.net.Proxy;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProxyVariablesTest {
  private static final URI BUCKET = URI.create("https://b.s3.Example.org/key");

  @ParameterizedTest
  @CsvSource({
    "'', HTTP",
    "*, DIRECT",
    "b.s3.example.org, DIRECT",
    "example.org, DIRECT",
    ".example.org, DIRECT",
    "*.EXAMPLE.org, DIRECT",
    "'localhost, example.org:443,', DIRECT",
    "example.org:9000, HTTP",
    "ample.org, HTTP",
    "s3.example, HTTP",
    "'10.0.0.0/8,,', HTTP"
  })
  void noProxy_matchesAHostAndItsSubdomains(String noProxy, Proxy.Type expected) {
    var variables = new ProxyVariables(Map.of("https_proxy", "proxy:3128", "NO_PROXY", noProxy));

    assertThat(variables.route(BUCKET)).map(Proxy::type).contains(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://ann:se cret@proxy", "socks5://ann:secret@proxy", "http://"})
  void unusableProxy_failsWithoutItsPassword(String url) {
    var variables = new ProxyVariables(Map.of("HTTPS_PROXY", url));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> variables.route(BUCKET))
        .withMessage("HTTPS_PROXY must have the form http://HOST:PORT")
        .withNoCause();
  }
}
