package io.kvorum.server.transport.tls;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import javax.security.auth.x500.X500Principal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Generates a self-signed certificate (`--auto-tls`).
final class SelfSignedCertificate {
  private static final Logger log = LoggerFactory.getLogger(SelfSignedCertificate.class);
  private static final int DAYS_PER_YEAR = 365;
  private static final X500Principal SUBJECT = new X500Principal("O=kvorum");

  private SelfSignedCertificate() {}

  /// Generates the certificate and key, unless both files already exist.
  static void generateIfMissing(TlsConfig.KeyPair files, TlsConfig.SelfSigned options)
      throws IOException {
    if (Files.exists(files.certificate()) && Files.exists(files.key())) {
      return;
    }
    log.atWarn()
        .addKeyValue("certificate-validity-bound-not-after", expiry(Instant.now(), options))
        .log("automatically generate certificates");
    generate(files, options);
  }

  private static Instant expiry(Instant notBefore, TlsConfig.SelfSigned options) {
    return notBefore
        .truncatedTo(ChronoUnit.SECONDS)
        .plus((long) DAYS_PER_YEAR * options.years(), ChronoUnit.DAYS);
  }

  private static void generate(TlsConfig.KeyPair files, TlsConfig.SelfSigned options)
      throws IOException {
    Instant notBefore = Instant.now();
    Instant notAfter = expiry(notBefore, options);
    PrivateFiles.createDirectoriesDurably(
        Objects.requireNonNull(files.certificate().toAbsolutePath().getParent()));
    try {
      KeyPair keys = CertificateWriter.newKeyPair();
      PrivateFiles.writeDurably(files.key(), CertificateWriter.privateKey(keys));
      Path part = files.certificate().resolveSibling("cert.part");
      PrivateFiles.writeDurably(
          part,
          new CertificateWriter(SUBJECT, keys, notBefore, notAfter)
              .issue(SUBJECT, keys.getPublic(), options.hosts()));
      FileOperations.renameDurably(part, files.certificate());
    } catch (GeneralSecurityException e) {
      throw new IOException("failed to generate a self-signed certificate", e);
    }
  }
}
