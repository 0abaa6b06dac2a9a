package io.kvorum.server;

import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The TLS settings of either the client or the peer port, under their names for clients.
public record TlsFlags(Map<String, String> forClients) {
  public static TlsFlags of(Path certificate, Path key) {
    return new TlsFlags(Map.of("cert-file", certificate.toString(), "key-file", key.toString()));
  }

  public static TlsFlags selfSigned() {
    return new TlsFlags(Map.of("auto-tls", "true"));
  }

  public TlsFlags withTrustedCa(Path file) {
    return with("trusted-ca-file", file.toString());
  }

  public TlsFlags withClientCertAuth() {
    return with("client-cert-auth", "true");
  }

  public Map<String, String> forPeers() {
    return forClients.entrySet().stream()
        .collect(Collectors.toMap(flag -> "peer-" + flag.getKey(), Map.Entry::getValue));
  }

  private TlsFlags with(String name, String value) {
    Map<String, String> flags = new TreeMap<>(forClients);
    flags.put(name, value);
    return new TlsFlags(flags);
  }
}
