package io.kvorum.cli.admin;

import io.kvorum.proto.admin.ValueOptions;
import picocli.CommandLine.Option;

/// The `--show-secrets` option.
final class SecretsOption {
  /// The most that the server sends of one value.
  static final int MAX_VALUE_BYTES = 2 << 20;

  @Option(names = "--show-secrets", description = "Do not mask the data of Kubernetes Secrets.")
  private boolean reveals;

  boolean reveals() {
    return reveals;
  }

  ValueOptions values(int maxBytes) {
    return ValueOptions.newBuilder().setMaxBytes(maxBytes).setRevealSecrets(reveals).build();
  }
}
