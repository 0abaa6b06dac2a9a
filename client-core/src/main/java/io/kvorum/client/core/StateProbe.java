package io.kvorum.client.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.client.core.tls.ClientTls;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;

/// Asks a Kvorum member over HTTP/1 why it is not serving. Such a member closes gRPC connections,
/// so that clients use another one.
final class StateProbe {
  private static final String PREFIX = "[-]state failed: ";
  private static final int TIMEOUT_MILLIS = 2_000;
  private static final int MAX_BYTES = 8 << 10;

  private StateProbe() {}

  /// Blocks for a few seconds at most. Returns empty unless the member names a state.
  static Optional<String> ask(Endpoint endpoint, ClientTls tls) {
    if (endpoint.isDomainSocket()) {
      return Optional.empty();
    }
    try {
      var http =
          (HttpURLConnection)
              URI.create(endpoint + "/readyz").toURL().openConnection(Proxy.NO_PROXY);
      http.setConnectTimeout(TIMEOUT_MILLIS);
      http.setReadTimeout(TIMEOUT_MILLIS);
      if (http instanceof HttpsURLConnection https) {
        tls.secure(https);
      }
      try (InputStream body =
          http.getResponseCode() == HttpURLConnection.HTTP_UNAVAILABLE
              ? http.getErrorStream()
              : null) {
        String text = body == null ? "" : new String(body.readNBytes(MAX_BYTES), UTF_8).strip();
        return text.startsWith(PREFIX)
            ? Optional.of(text.substring(PREFIX.length()))
            : Optional.empty();
      } finally {
        http.disconnect();
      }
    } catch (IOException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
