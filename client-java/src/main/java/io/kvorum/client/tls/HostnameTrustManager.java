package io.kvorum.client.tls;

import io.netty.handler.ssl.ResumableX509ExtendedTrustManager;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;

/// Adds hostname verification (RFC 9525) to a trust manager that validates certificate chains.
///
/// It replaces the JDK's endpoint identification, which rejects every name that has an underscore,
/// such as those of Docker Compose. As in Go, only subject alternative names count, never the
/// common name.
public final class HostnameTrustManager extends X509ExtendedTrustManager
    implements ResumableX509ExtendedTrustManager {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  /// gRPC leaves the port in the peer host if `java.net.URI` cannot parse the name.
  private static final Pattern NAME_AND_PORT = Pattern.compile("[^:]+:[0-9]+");

  private static final Pattern IPV4 = Pattern.compile("[0-9]+(\\.[0-9]+){3}");

  private final X509ExtendedTrustManager delegate;

  /// Wraps `delegate`. The endpoint identification algorithm must be unset on the connections that
  /// it verifies.
  public HostnameTrustManager(X509ExtendedTrustManager delegate) {
    this.delegate = delegate;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    delegate.checkServerTrusted(chain, authType, engine);
    verify(engine.getPeerHost(), chain[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    delegate.checkServerTrusted(chain, authType, socket);
    verify(((SSLSocket) socket).getHandshakeSession().getPeerHost(), chain[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("cannot verify a hostname without a connection");
  }

  static void verify(String peerHost, X509Certificate certificate) throws CertificateException {
    String host =
        NAME_AND_PORT.matcher(peerHost).matches()
            ? peerHost.substring(0, peerHost.indexOf(':'))
            : peerHost;
    boolean isAddress = host.contains(":") || IPV4.matcher(host).matches();
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    if (names != null) {
      for (List<?> name : names) {
        String value = String.valueOf(name.get(1));
        if (isAddress
            ? name.get(0).equals(IP_ADDRESS) && matchesAddress(host, value)
            : name.get(0).equals(DNS_NAME) && matchesName(host, value)) {
          return;
        }
      }
    }
    throw new CertificateException("No subject alternative name matches " + host);
  }

  private static boolean matchesAddress(String host, String address) {
    if (!host.contains(":") || !address.contains(":")) {
      return host.equals(address);
    }
    try {
      return ipv6(host).equals(ipv6(address));
    } catch (UnknownHostException e) {
      return false;
    }
  }

  /// Parses an IPv6 literal and ignores its zone. The brackets rule out a DNS lookup.
  private static InetAddress ipv6(String literal) throws UnknownHostException {
    return InetAddress.getByName("[" + literal.replaceAll("%.*|[\\[\\]]", "") + "]");
  }

  /// Whether a certificate's DNS name matches `host`. A wildcard matches the entire leftmost label.
  /// Ignores case and a trailing dot in the host.
  public static boolean matchesName(String host, String pattern) {
    String name = host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    String expected = pattern.toLowerCase(Locale.ROOT);
    int firstDot = name.indexOf('.');
    return expected.equals(name)
        || (firstDot > 0 && expected.equals("*" + name.substring(firstDot)));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    delegate.checkClientTrusted(chain, authType, engine);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    delegate.checkClientTrusted(chain, authType, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    delegate.checkClientTrusted(chain, authType);
  }

  @Override
  public void resumeClientTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    if (delegate instanceof ResumableX509ExtendedTrustManager resumable) {
      resumable.resumeClientTrusted(chain, engine);
    }
  }

  @Override
  public void resumeServerTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    if (delegate instanceof ResumableX509ExtendedTrustManager resumable) {
      resumable.resumeServerTrusted(chain, engine);
    }
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return delegate.getAcceptedIssuers();
  }
}
