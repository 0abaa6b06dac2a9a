package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.SettingType.COUNT;
import static io.kvorum.server.config.SettingType.TEXT;

import java.time.Duration;

/// etcd's settings for tokens and passwords.
public final class AuthSettings {
  static final SettingRows ROWS = new SettingRows(Section.OBSERVABILITY);

  public static final Setting<String> AUTH_TOKEN =
      ROWS.add(
          "auth-token",
          TEXT,
          "simple",
          Comparison.by((setting, values) ->
              SettingDescriptions.ofTokens(values.get(AuthSettings.AUTH_TOKEN))),
          "Auth token type: `simple`, or `jwt` followed by options.");
  public static final Setting<Duration> AUTH_TOKEN_TTL =
      ROWS.add(
          "auth-token-ttl",
          COUNT.ifZero(() -> 300).map(Duration::ofSeconds),
          "300",
          BY_VALUE,
          "Idle lifetime of a simple token, in seconds.");
  public static final Setting<Integer> BCRYPT_COST =
      ROWS.add(
          "bcrypt-cost",
          COUNT,
          "10",
          BY_VALUE,
          "bcrypt cost factor for password hashes, from 4 to 31.");

  private AuthSettings() {}
}
