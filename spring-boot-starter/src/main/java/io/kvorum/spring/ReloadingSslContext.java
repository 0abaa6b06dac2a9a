package io.kvorum.spring;

import java.security.KeyManagementException;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.springframework.boot.ssl.SslBundles;

/// A TLS context that follows an SSL bundle. Each new connection uses the bundle's latest version.
/// Thread-safe.
final class ReloadingSslContext extends SSLContextSpi {
  private volatile SSLContext current;

  private ReloadingSslContext(SSLContext initial) {
    current = initial;
  }

  static SSLContext of(SslBundles bundles, String name) {
    SSLContext initial = bundles.getBundle(name).createSslContext();
    ReloadingSslContext reloading = new ReloadingSslContext(initial);
    bundles.addBundleUpdateHandler(name, bundle -> reloading.current = bundle.createSslContext());
    return new SSLContext(reloading, initial.getProvider(), initial.getProtocol()) {};
  }

  @Override
  protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
      throws KeyManagementException {
    throw new KeyManagementException("the SSL bundle initializes this context");
  }

  @Override
  protected SSLEngine engineCreateSSLEngine() {
    return current.createSSLEngine();
  }

  @Override
  protected SSLEngine engineCreateSSLEngine(String host, int port) {
    return current.createSSLEngine(host, port);
  }

  @Override
  protected SSLSocketFactory engineGetSocketFactory() {
    return current.getSocketFactory();
  }

  @Override
  protected SSLServerSocketFactory engineGetServerSocketFactory() {
    return current.getServerSocketFactory();
  }

  @Override
  protected SSLSessionContext engineGetClientSessionContext() {
    return current.getClientSessionContext();
  }

  @Override
  protected SSLSessionContext engineGetServerSessionContext() {
    return current.getServerSessionContext();
  }
}
