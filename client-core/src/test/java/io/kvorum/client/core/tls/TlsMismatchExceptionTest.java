package io.kvorum.client.core.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.io.IOException;
import java.util.Map;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

/// Tests the client's messages for TLS alerts that abort the handshake.
class TlsMismatchExceptionTest {
  private static final Map<String, String> EXPLANATIONS =
      Map.of(
          "(certificate_required) Received fatal alert: certificate_required",
          "the server requires a client certificate, but none was presented",
          "error:1000045c:SSL routines:OPENSSL_internal:TLSV1_ALERT_CERTIFICATE_REQUIRED",
          "the server requires a client certificate, but none was presented",
          "Received fatal alert: certificate_expired",
          "the client certificate has expired",
          "error:10000414:SSL routines:OPENSSL_internal:SSLV3_ALERT_CERTIFICATE_REVOKED",
          "the client certificate has been revoked",
          "error:10000418:SSL routines:OPENSSL_internal:TLSV1_ALERT_UNKNOWN_CA",
          "the client certificate is not signed by a CA that the server trusts",
          "Received fatal alert: internal_error",
          "the server rejected this client, probably because of its certificate: internal error");

  @Test
  void alert_fromJdkOrBoringSsl_isExplainedWithoutClassNames() {
    EXPLANATIONS.forEach((alert, explanation) -> {
      Status failure =
          Status.UNAVAILABLE.withCause(new IOException(new SSLHandshakeException(alert)));

      assertThat(TlsMismatchException.fromStatus(failure).orElseThrow()).hasMessage(explanation);
    });
  }

  @Test
  void otherFailure_isNotHandshakeError() {
    assertThat(TlsMismatchException.fromStatus(Status.UNAVAILABLE.withDescription("no leader")))
        .isEmpty();
  }
}
