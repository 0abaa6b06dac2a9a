package io.kvorum.e2e.nemesis;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.CertificateFiles;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Connects clients to the members of a cluster.
///
/// @param endpoints the `127.0.0.1:port` address of each member
/// @param certificates the client certificates; empty if the members do not use TLS
record ClusterConnector(List<String> endpoints, Optional<CertificateFiles> certificates) {
  ClusterConnector {
    endpoints = List.copyOf(endpoints);
  }

  /// Returns a channel to each member.
  List<ManagedChannel> channels() {
    ChannelCredentials credentials =
        certificates
            .map(CertificateFiles::credentials)
            .orElseGet(InsecureChannelCredentials::create);
    return endpoints.stream()
        .map(endpoint -> Grpc.newChannelBuilder(endpoint, credentials).build())
        .toList();
  }

  /// Returns a client configured with these endpoints.
  RpcClient client(List<String> members, Duration callTimeout) {
    RpcClient.Builder builder =
        RpcClient.builder(members.toArray(String[]::new)).callTimeout(callTimeout);
    if (certificates.isPresent()) {
      CertificateFiles files = certificates.get();
      builder.trustedCertificates(files.trustedCas()).certificate(files.certificate(), files.key());
    }
    return builder.build();
  }
}
