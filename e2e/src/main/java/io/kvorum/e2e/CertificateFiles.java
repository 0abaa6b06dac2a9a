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
  private static final String AUTHORITIES = "ca.crt";
  private static final String REVOKED = "revoked.crl";
  private static final String CURRENT = "..data";

  private final Path directory;
  private final Replacement replacement;
  private final Map<String, byte[]> contents = new TreeMap<>();
  private int generation;

  /// How new files take the place of the old ones.
  public enum Replacement {
    /// One after the other: each is written beside the old one, and then moved to its place.
    ONE_BY_ONE,
    /// All at once, as in a Kubernetes secret: the files are links into a directory, to which
    /// another link leads, and that link is replaced.
    AT_ONCE
  }

  /// Writes the files. At first, nothing is revoked.
  public CertificateFiles(
      Path directory, Replacement replacement, X509Bundle presented, Authority trusted)
      throws IOException {
    this.directory = Files.createDirectories(directory);
    this.replacement = replacement;
    contents.putAll(contentsOf(presented));
    contents.put(AUTHORITIES, trusted.certificate().getBytes(US_ASCII));
    contents.put(REVOKED, trusted.revoke());
    replace(Map.copyOf(contents));
  }

  private static Map<String, byte[]> contentsOf(X509Bundle presented) {
    return Map.of(
        CERTIFICATE,
        presented.getCertificatePathPEM().getBytes(US_ASCII),
        KEY,
        presented.getPrivateKeyPEM().getBytes(US_ASCII));
  }

  /// Replaces the certificate and its key.
  public void present(X509Bundle presented) throws IOException {
    replace(contentsOf(presented));
  }

  /// Replaces the trusted authorities.
  public void trust(Authority... trusted) throws IOException {
    String all = Stream.of(trusted).map(Authority::certificate).collect(Collectors.joining("\n"));
    replace(Map.of(AUTHORITIES, all.getBytes(US_ASCII)));
  }

  /// Replaces the revocation list.
  ///
  /// @param list in DER form; anything else makes the file unusable
  public void revoke(byte[] list) throws IOException {
    replace(Map.of(REVOKED, list));
  }

  private void replace(Map<String, byte[]> changed) throws IOException {
    contents.putAll(changed);
    switch (replacement) {
      case ONE_BY_ONE -> {
        for (Map.Entry<String, byte[]> file : changed.entrySet()) {
          Path written = Files.write(directory.resolve("new"), file.getValue());
          moveTo(file.getKey(), written);
        }
      }
      case AT_ONCE -> exchangeDirectory();
    }
  }

  private void exchangeDirectory() throws IOException {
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
  public Path authorities() {
    return directory.resolve(AUTHORITIES);
  }

  /// The DER file with the revocation list.
  public Path revoked() {
    return directory.resolve(REVOKED);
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
                    "--%strusted-ca-file=%s".formatted(side, authorities()),
                    "--%sclient-cert-auth".formatted(side)))
        .toList();
  }

  /// The flags with which a server also reads the revocation list.
  public List<String> revocationFlags() {
    return List.of("--client-crl-file=" + revoked(), "--peer-crl-file=" + revoked());
  }

  /// Lets a gRPC client present the certificate, and check the server's. Later replacements do not
  /// affect it.
  public ChannelCredentials credentials() {
    try {
      return TlsChannelCredentials.newBuilder()
          .keyManager(certificate().toFile(), key().toFile())
          .trustManager(authorities().toFile())
          .build();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the certificates in " + directory, e);
    }
  }
}
