package io.kvorum.client.core.tls;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;

/// What a client has read from key stores, as opposed to PEM files.
///
/// @param roots the trusted CAs, or empty if there is no trust store
/// @param keyManager presents the client's certificate
public record KeyStores(List<X509Certificate> roots, Optional<KeyManager> keyManager) {
  public static final KeyStores NONE = new KeyStores(List.of(), Optional.empty());

  public KeyStores {
    roots = List.copyOf(roots);
  }

  /// Replaces the trusted CAs.
  ///
  /// @throws IllegalArgumentException if `trustStore` has not been loaded or has no certificate
  public KeyStores withTrustStore(KeyStore trustStore) {
    List<X509Certificate> certificates = new ArrayList<>();
    try {
      for (String alias : Collections.list(trustStore.aliases())) {
        if (trustStore.getCertificate(alias) instanceof X509Certificate certificate) {
          certificates.add(certificate);
        }
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot read the trust store: " + e.getMessage(), e);
    }
    if (certificates.isEmpty()) {
      throw new IllegalArgumentException("the trust store contains no certificate");
    }
    return new KeyStores(certificates, keyManager);
  }

  /// Replaces the client's certificate.
  ///
  /// @throws IllegalArgumentException if `keyStore` has no private key or the password is wrong
  public KeyStores withKeyStore(KeyStore keyStore, char[] keyPassword) {
    try {
      KeyManagerFactory factory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(keyStore, keyPassword);
      for (String alias : Collections.list(keyStore.aliases())) {
        if (keyStore.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
          return new KeyStores(roots, Optional.of(factory.getKeyManagers()[0]));
        }
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot read the key store: " + e.getMessage(), e);
    }
    throw new IllegalArgumentException("the key store contains no private key");
  }

  boolean isEmpty() {
    return roots.isEmpty() && keyManager.isEmpty();
  }
}
