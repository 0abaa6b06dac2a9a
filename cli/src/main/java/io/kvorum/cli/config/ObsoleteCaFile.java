package io.kvorum.cli.config;

import io.kvorum.server.config.SecuritySettings;
import io.kvorum.server.config.SettingValues;

/// `ca-file` is an early name of `trusted-ca-file`, which etcd no longer reads. Ignoring it, like
/// the other obsolete names, would admit clients without a certificate.
final class ObsoleteCaFile {
  private ObsoleteCaFile() {}

  /// Fails if a listener has a certificate, but no CA other than the obsolete setting `name`.
  static void check(String name, boolean isForPeers, SettingValues settings)
      throws InvalidFlagException {
    var certificate = isForPeers ? SecuritySettings.PEER_CERT_FILE : SecuritySettings.CERT_FILE;
    var trustedCas =
        isForPeers ? SecuritySettings.PEER_TRUSTED_CA_FILE : SecuritySettings.TRUSTED_CA_FILE;
    if (settings.get(certificate).isPresent() && settings.get(trustedCas).isEmpty()) {
      throw InvalidFlagException.invalid(
          "%s is obsolete, so no certificate would be required; set %s instead, or remove it"
              .formatted(name, trustedCas.name()));
    }
  }
}
