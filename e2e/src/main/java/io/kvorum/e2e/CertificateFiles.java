package io.kvorum.e2e;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The certificate files of a server or a client: what it presents, whom it trusts, and what is
/// revoked. They can be replaced while processes read them. Used by one thread.
public final class CertificateFiles {
  private static final String CERTIFICATE = "tls.crt";
  private static final String KEY = "tls.key";
  private static final String TRUSTED_CAS = "ca.crt";
  private static final String CRL = "revoked.crl";
  private static final String CURRENT = "..data";

  private final Path directory;
  private final Replacement replacement;
  private final Map<String, byte[]> contents = new TreeMap<>();
  private int generation;

  /// How new files take the place of the old ones.
  public enum Replacement {
    /// One after the other: each is written beside the old one, and then moved to its place.
    PER_FILE,
    /// All at once, as in a Kubernetes secret: the files are links into a directory, to which
    /// another link leads, and that link is replaced.
    ATOMIC
  }

  /// Writes the files. At first, nothing is revoked.
  public CertificateFiles(
      Path directory,
      Replacement replacement,
      X509Bundle identity,
      TestCertificateAuthority trusted)
      throws IOException {
    this.directory = Files.createDirectories(directory);
    this.replacement = replacement;
    contents.putAll(contentsOf(identity));
    contents.put(TRUSTED_CAS, trusted.certificate().getBytes(US_ASCII));
    contents.put(CRL, trusted.revoke());
    replace(Map.copyOf(contents));
  }

  private static Map<String, byte[]> contentsOf(X509Bundle identity) {
    return Map.of(
        CERTIFICATE,
        identity.getCertificatePathPEM().getBytes(US_ASCII),
        KEY,
        identity.getPrivateKeyPEM().getBytes(US_ASCII));
  }

  /// Replaces the certificate and its key.
  public void setCertificate(X509Bundle identity) throws IOException {
    replace(contentsOf(identity));
  }

  /// Replaces the trusted authorities.
  public void trust(TestCertificateAuthority... trusted) throws IOException {
    String all =
        Stream.of(trusted)
            .map(TestCertificateAuthority::certificate)
            .collect(Collectors.joining("\n"));
    replace(Map.of(TRUSTED_CAS, all.getBytes(US_ASCII)));
  }

  /// Replaces the revocation list.
  ///
  /// @param list in DER form; anything else makes the file unusable
  public void setCrl(byte[] crl) throws IOException {
    replace(Map.of(CRL, crl));
  }

  private void replace(Map<String, byte[]> changed) throws IOException {
    contents.putAll(changed);
    switch (replacement) {
      case PER_FILE -> {
        for (Map.Entry<String, byte[]> file : changed.entrySet()) {
          Path written = Files.write(directory.resolve("new"), file.getValue());
          moveTo(file.getKey(), written);
        }
      }
      case ATOMIC -> swapDirectory();
    }
  }

  private void swapDirectory() throws IOException {
    Path old = directory.resolve(".." + generation);
    generation++;
    Path next = Files.createDirectory(directory.resolve(".." + generation));
    for (Map.Entry<String, byte[]> file : contents.entrySet()) {
      Files.write(next.resolve(file.getKey()), file.getValue());
      Path link = directory.resolve(file.getKey());
      if (!Files.isSymbolicLink(link)) {
        Files.createSymbolicLink(link, Path.of(CURRENT, file.getKey()));
      }
    }
    moveTo(CURRENT, Files.createSymbolicLink(directory.resolve("new"), next.getFileName()));
    Directories.delete(old);
  }

  private void moveTo(String name, Path file) throws IOException {
    Files.move(file, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
  }

  /// The PEM file with the certificate that is presented.
  public Path certificate() {
    return directory.resolve(CERTIFICATE);
  }

  /// The PEM file with the private key of that certificate.
  public Path key() {
    return directory.resolve(KEY);
  }

  /// The PEM file with the certificates of the trusted authorities.
  public Path trustedCas() {
    return directory.resolve(TRUSTED_CAS);
  }

  /// The DER file with the revocation list.
  public Path crl() {
    return directory.resolve(CRL);
  }

  /// The flags with which a server uses these files for clients and for other members, and demands
  /// certificates from both.
  public List<String> flags() {
    return Stream.of("", "peer-")
        .flatMap(
            side ->
                Stream.of(
                    "--%scert-file=%s".formatted(side, certificate()),
                    "--%skey-file=%s".formatted(side, key()),
                    "--%strusted-ca-file=%s".formatted(side, trustedCas()),
                    "--%sclient-cert-auth".formatted(side)))
        .toList();
  }

  /// The flags with which a server also reads the revocation list.
  public List<String> revocationFlags() {
    return List.of("--client-crl-file=" + crl(), "--peer-crl-file=" + crl());
  }

  /// Lets a gRPC client present the certificate, and check the server's. Later replacements do not
  /// affect it.
  public ChannelCredentials credentials() {
    try {
      return TlsChannelCredentials.newBuilder()
          .keyManager(certificate().toFile(), key().toFile())
          .trustManager(trustedCas().toFile())
          .build();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the certificates in " + directory, e);
    }
  }
}
