package io.kvorum.server.config;

import static io.kvorum.server.config.ConfigException.check;

import io.kvorum.client.core.Endpoint;
import io.kvorum.server.config.MemberConfig.Discovery.UserCredentials;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Validates the settings of a connection: its endpoints, its user, and its certificate. Each
/// method throws [ConfigException] if they are invalid.
public record ConnectionResolver(SettingValues settings) {
  public List<String> endpoints(Setting<List<String>> setting) {
    for (String endpoint : settings.get(setting)) {
      check(
          Endpoint.isValid(endpoint), "--%s: expected host:port, got %s", setting.name(), endpoint);
    }
    return settings.get(setting);
  }

  /// As in etcdctl, the user can be given as `name:password`.
  public Optional<UserCredentials> user(
      Setting<String> userSetting, Setting<String> passwordSetting) {
    String user = settings.get(userSetting);
    String password = settings.get(passwordSetting);
    if (user.isEmpty() && password.isEmpty()) {
      return Optional.empty();
    }
    String[] parts = password.isEmpty() ? user.split(":", 2) : new String[] {user, password};
    check(
        parts.length == 2 && !parts[0].isEmpty(),
        "--%s and --%s must both be set",
        userSetting.name(),
        passwordSetting.name());
    return Optional.of(new UserCredentials.WithPassword(parts[0], parts[1]));
  }

  /// Returns the certificate and key files of two settings, which must be set together.
  public Optional<TlsConfig.KeyPair> keyPair(
      Setting<Optional<Path>> certificate, Setting<Optional<Path>> key) {
    check(
        settings.get(certificate).isPresent() == settings.get(key).isPresent(),
        "--%s and --%s must both be set",
        certificate.name(),
        key.name());
    return settings
        .get(certificate)
        .map(file -> new TlsConfig.KeyPair(file, settings.get(key).orElseThrow()));
  }
}
