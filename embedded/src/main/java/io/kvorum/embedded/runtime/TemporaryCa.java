package io.kvorum.embedded.runtime;

import io.kvorum.common.PrivateFiles;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.embedded.TestCertificate;
import io.kvorum.server.transport.tls.CertificateWriter;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;

/// The certificate authority of a temporary cluster, and the files that it has issued. All members
/// present the same certificate. Thread-safe.
final class TemporaryCa {
  private static final Duration VALIDITY = Duration.ofDays(365);
  private static final String MEMBERS = "kvorum members";

  private final Path directory;
  private final List<String> hosts;
  private final Map<String, TestCertificate> issued = new LinkedHashMap<>();
  private CertificateWriter issuer;
  private int generation;

  private record PemFiles(Path certificate, Path privateKey) implements TestCertificate {}

  /// Creates a CA whose certificates are valid for loopback and the host of `clientUrl`.
  TemporaryCa(Path directory, URI clientUrl) {
    this.directory = directory;
    String host = clientUrl.getHost().replaceAll("[\\[\\]]", "");
    this.hosts = Stream.of("localhost", "127.0.0.1", "::1", host).distinct().toList();
    this.issuer = newRoot();
  }

  Path certificate() {
    return directory.resolve("ca.pem");
  }

  TestCertificate memberCertificate() {
    return certificateFor(MEMBERS);
  }

  /// Returns the files for a common name, which are issued on first use.
  synchronized TestCertificate certificateFor(String commonName) {
    TestCertificate files = issued.get(commonName);
    if (files == null) {
      int number = issued.size(); // a common name need not be a valid file name
      files =
          new PemFiles(directory.resolve(number + ".pem"), directory.resolve(number + "-key.pem"));
      issue(commonName, files);
      issued.put(commonName, files);
    }
    return files;
  }

  /// Overwrites all files with those of a new CA.
  synchronized void rotate() {
    issuer = newRoot();
    issued.forEach(this::issue);
  }

  private CertificateWriter newRoot() {
    try {
      Instant now = Instant.now();
      X500Principal name = new X500Principal("CN=kvorum test CA " + ++generation);
      var root =
          new CertificateWriter(name, CertificateWriter.newKeyPair(), now, now.plus(VALIDITY));
      replace(certificate(), root.rootCertificate());
      return root;
    } catch (IOException | GeneralSecurityException e) {
      throw new EmbeddedException("cannot generate a CA", e);
    }
  }

  private void issue(String commonName, TestCertificate files) {
    try {
      KeyPair keys = CertificateWriter.newKeyPair();
      X500Principal subject = new X500Principal("CN=" + Rdn.escapeValue(commonName));
      replace(files.privateKey(), CertificateWriter.privateKey(keys));
      replace(files.certificate(), issuer.issue(subject, keys.getPublic(), hosts));
    } catch (IOException | GeneralSecurityException e) {
      throw new EmbeddedException("cannot issue a certificate for " + commonName, e);
    }
  }

  /// A client that reloads the file never sees a part of it.
  private void replace(Path file, String content) throws IOException {
    Path part = directory.resolve("part");
    PrivateFiles.writeString(part, content);
    Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
  }

  /// Returns a new context that trusts only the current CA.
  SSLContext newClientContext() {
    try (InputStream pem = Files.newInputStream(certificate())) {
      KeyStore trustStore = KeyStore.getInstance(KeyStore.getDefaultType());
      trustStore.load(null, null);
      trustStore.setCertificateEntry(
          "kvorum", CertificateFactory.getInstance("X.509").generateCertificate(pem));
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trustStore);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new EmbeddedException("cannot load " + certificate(), e);
    }
  }
}
