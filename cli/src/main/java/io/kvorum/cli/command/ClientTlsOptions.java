package io.kvorum.cli.command;

import io.kvorum.client.core.Endpoint;
import io.kvorum.client.core.RpcClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The TLS settings for connections to one cluster.
///
/// @param required whether endpoints without a scheme use TLS even if no file is given
record ClientTlsOptions(
    @Nullable Path caFile, @Nullable Path certFile, @Nullable Path keyFile, boolean required) {
  ClientTlsOptions {
    if ((certFile == null) != (keyFile == null)) {
      throw CommandException.badArguments(
          "a client certificate and its key must be specified together");
    }
    requireExists(caFile);
    requireExists(certFile);
    requireExists(keyFile);
  }

  private static void requireExists(@Nullable Path file) {
    if (file != null && (!Files.exists(file) || Files.isDirectory(file))) {
      throw CommandException.badArguments("no such file: '" + file + "'");
    }
  }

  /// Returns a client builder for `endpoints` with these settings applied.
  RpcClient.Builder clientBuilder(List<String> endpoints) {
    RpcClient.Builder builder =
        RpcClient.builder(endpoints.stream().map(this::url).toArray(String[]::new));
    if (caFile != null) {
      builder.trustedCertificates(caFile);
    }
    if (certFile != null && keyFile != null) {
      builder.certificate(certFile, keyFile);
    }
    return builder;
  }

  String url(String endpoint) {
    return required || caFile != null || certFile != null
        ? Endpoint.withTlsScheme(endpoint)
        : endpoint;
  }
}
