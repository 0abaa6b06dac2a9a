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

/// The TLS files for a server or client: certificate, private key, trusted CAs and CRL. They can be
/// rotated while other processes read them. Not thread-safe.
public final class CertificateFiles {
  private static final String CERTIFICATE = "tls.crt";
  private static final String KEY = "tls.key";
  private static final String TRUSTED_CAS = "ca.crt";
  private static final String CRL = "revoked.crl";
  private static final String CURRENT = "..data";

  private final Path directory;
  private final RotationMode rotationMode;
  private final Map<String, byte[]> contents = new TreeMap<>();
  private int generation;

  /// How the files are rotated.
  public enum RotationMode {
    /// Each file is written to a temporary name and then renamed.
    PER_FILE,
    /// All files change together, as in a Kubernetes secret volume: they resolve through one
    /// directory symlink, which is swapped.
    ATOMIC
  }

  /// Writes the files, with an empty CRL.
  public CertificateFiles(
      Path directory,
      RotationMode rotationMode,
      X509Bundle identity,
      TestCertificateAuthority trusted)
      throws IOException {
    this.directory = Files.createDirectories(directory);
    this.rotationMode = rotationMode;
    contents.putAll(toPemFiles(identity));
    contents.put(TRUSTED_CAS, trusted.certificate().getBytes(US_ASCII));
    contents.put(CRL, trusted.revoke());
    replace(Map.copyOf(contents));
  }

  private static Map<String, byte[]> toPemFiles(X509Bundle identity) {
    return Map.of(
        CERTIFICATE,
        identity.getCertificatePathPEM().getBytes(US_ASCII),
        KEY,
        identity.getPrivateKeyPEM().getBytes(US_ASCII));
  }

  /// Replaces the certificate and its key.
  public void setCertificate(X509Bundle identity) throws IOException {
    replace(toPemFiles(identity));
  }

  /// Replaces the set of trusted CAs.
  public void trust(TestCertificateAuthority... trusted) throws IOException {
    String caBundle =
        Stream.of(trusted)
            .map(TestCertificateAuthority::certificate)
            .collect(Collectors.joining("\n"));
    replace(Map.of(TRUSTED_CAS, caBundle.getBytes(US_ASCII)));
  }

  /// Replaces the CRL.
  ///
  /// @param crl a DER-encoded CRL; any other content makes the file invalid
  public void setCrl(byte[] crl) throws IOException {
    replace(Map.of(CRL, crl));
  }

  private void replace(Map<String, byte[]> changed) throws IOException {
    contents.putAll(changed);
    switch (rotationMode) {
      case PER_FILE -> {
        for (Map.Entry<String, byte[]> file : changed.entrySet()) {
          Path tempFile = Files.write(directory.resolve("new"), file.getValue());
          moveTo(file.getKey(), tempFile);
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

  /// The certificate, in PEM format.
  public Path certificate() {
    return directory.resolve(CERTIFICATE);
  }

  /// The private key, in PEM format.
  public Path key() {
    return directory.resolve(KEY);
  }

  /// The trusted CA certificates, in PEM format.
  public Path trustedCas() {
    return directory.resolve(TRUSTED_CAS);
  }

  /// The CRL, in DER format.
  public Path crl() {
    return directory.resolve(CRL);
  }

  /// The server flags that require mutual TLS from both clients and peers, using these files.
  public List<String> flags() {
    return Stream.of("", "peer-")
        .flatMap(prefix ->
            Stream.of(
                "--%scert-file=%s".formatted(prefix, certificate()),
                "--%skey-file=%s".formatted(prefix, key()),
                "--%strusted-ca-file=%s".formatted(prefix, trustedCas()),
                "--%sclient-cert-auth".formatted(prefix)))
        .toList();
  }

  /// The server flags that enable CRL checks.
  public List<String> revocationFlags() {
    return List.of("--client-crl-file=" + crl(), "--peer-crl-file=" + crl());
  }

  /// Returns gRPC client credentials for mutual TLS. They do not pick up later rotations.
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
