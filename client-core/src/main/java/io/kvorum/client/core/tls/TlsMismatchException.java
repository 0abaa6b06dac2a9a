package io.kvorum.client.core.tls;

import io.grpc.Status;
import io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// A connection failure caused by mismatched certificates, hostnames or URLs, with a readable
/// explanation. Retries fail the same way until the configuration is fixed.
public final class TlsMismatchException extends SSLException {
  private static final long serialVersionUID = 1;

  /// Netty's message for an HTTP/1 response, with `HTTP/` in hex. Kvorum and many other servers
  /// respond this way to a plaintext client on a TLS port.
  private static final String HTTP_1 = "first 5 bytes: 485454502f";

  /// Matches the alert that aborted the handshake. The JDK reports `fatal alert: unknown_ca`;
  /// BoringSSL reports `TLSV1_ALERT_UNKNOWN_CA`.
  private static final Pattern ALERT = Pattern.compile("(?:fatal alert: |_ALERT_)(\\w+)");

  private TlsMismatchException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /// Returns the TLS misconfiguration that caused a call to fail, if any.
  public static Optional<TlsMismatchException> fromStatus(Status failure) {
    List<Throwable> causes = new ArrayList<>();
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      causes.add(cause);
    }
    return describeFailure(causes)
        .map(message -> new TlsMismatchException(message, failure.getCause()));
  }

  private static Optional<String> describeFailure(List<Throwable> causes) {
    if (messages(causes).anyMatch(message -> message.contains(HTTP_1))) {
      return Optional.of("the server probably requires TLS, so the URL must start with https://");
    }
    if (contains(NotSslRecordException.class, causes)) {
      return Optional.of("the server does not use TLS, so the URL must start with http://");
    }
    if (contains(CertificateExpiredException.class, causes)) {
      return Optional.of("the server's certificate has expired");
    }
    if (contains(CertificateNotYetValidException.class, causes)) {
      return Optional.of("the server's certificate is not yet valid");
    }
    if (contains(CertPathBuilderException.class, causes)) {
      return Optional.of("the server's certificate is not signed by a trusted CA");
    }
    if (contains(CertificateException.class, causes)) {
      String reason = causes.get(causes.size() - 1).getMessage();
      return Optional.of("the server's certificate was rejected: " + reason);
    }
    return messages(causes)
        .map(ALERT::matcher)
        .filter(Matcher::find)
        .map(alert -> alert.group(1).toLowerCase(Locale.ROOT))
        .findFirst()
        .map(TlsMismatchException::describeAlert);
  }

  /// Explains an alert from the server. Some servers send a generic alert, or even
  /// `internal_error`, for any rejected certificate.
  private static String describeAlert(String alert) {
    return switch (alert) {
      case "certificate_required" ->
          "the server requires a client certificate, but none was presented";
      case "certificate_expired" -> "the client certificate has expired";
      case "certificate_revoked" -> "the client certificate has been revoked";
      case "unknown_ca" -> "the client certificate is not signed by a CA that the server trusts";
      default ->
          "the server rejected this client, probably because of its certificate: "
              + alert.replace('_', ' ');
    };
  }

  private static Stream<String> messages(List<Throwable> causes) {
    return causes.stream().map(cause -> String.valueOf(cause.getMessage()));
  }

  private static boolean contains(Class<? extends Throwable> type, List<Throwable> causes) {
    return causes.stream().anyMatch(type::isInstance);
  }
}
