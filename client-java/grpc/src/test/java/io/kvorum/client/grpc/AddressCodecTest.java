package io.kvorum.client.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddressCodecTest {
  private final AddressCodec codec = new AddressCodec();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          10.0.0.7:8080                                       | 10.0.0.7    | 8080
          my_app-1.svc:443                                    | my_app-1.svc | 443
          [::1]:9000                                          | [::1]       | 9000
          {"Op":0,"Addr":"a:17","Metadata":null}              | a           | 17
          {"Op":0,"Addr":"a:17","Metadata":{"Addr":"b:18"}}   | a           | 17
          { "Addr": "a:17" }                                  | a           | 17
          """)
  void address_decoded_isUnresolved(String value, String host, int port) throws Exception {
    assertThat(codec.decode(value.getBytes(UTF_8)))
        .isEqualTo(InetSocketAddress.createUnresolved(host, port));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "host",
        ":80",
        "host:70000",
        "::1:80",
        "http://host:80",
        "{\"Metadata\":{\"Addr\":\"b:18\"}}",
        "{\"Op\":1,\"Addr\":\"a:17\"}"
      })
  void otherValue_decoded_isRejected(String value) {
    assertThatIllegalArgumentException().isThrownBy(() -> codec.decode(value.getBytes(UTF_8)));
  }
}
