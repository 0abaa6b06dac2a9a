package io.kvorum.spring;

import java.util.Locale;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.util.Assert;

/// The rules of [PropertyValueCheck] for one server flag under `kvorum.embedded.settings`.
///
/// The server validates the flag itself, but accepts whatever etcd does, and cannot tell that a
/// flag undoes one of the starter's properties. The starter cannot read the server's table of
/// flags, which is in an isolated class loader, so it recognizes them by their names.
final class ServerSettingCheck {
  static final ConfigurationPropertyName PREFIX =
      ConfigurationPropertyName.of("kvorum.embedded.settings");

  /// An integer as the server parses it, which allows underscores and a prefix such as `0x`.
  private static final String INTEGER = "(?i)[+-]?(0x[\\p{XDigit}_]+|(0[bo])?[\\d_]+)";

  /// A smaller quota or memory budget was meant in megabytes or gigabytes.
  private static final int MIN_BUDGET_BYTES = 100_000;

  /// A smaller request limit was meant in kilobytes or megabytes.
  private static final int MIN_REQUEST_BYTES = 1024;

  private final ConfigurationPropertyName name;

  /// The flag's name in lowercase and without separators, because the server accepts any spelling.
  private final String flag;

  ServerSettingCheck(ConfigurationPropertyName name) {
    this.name = name;
    String written = name.toString().substring(PREFIX.toString().length());
    flag = written.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }

  /// A user counts as a secret, because it can be written as `name:password`.
  boolean isSecret() {
    return flag.matches(".*(user|password|jwttoken)");
  }

  boolean isPath() {
    return flag.matches(".*(dir|file|cert|key)|archive|auditlog|bootstrapmarker");
  }

  /// @param properties the application's other properties
  void check(String value, Binder properties) {
    switch (flag) {
      case "name" -> throw setBy("kvorum.instance-name");
      case "datadir" -> throw setBy("kvorum.embedded.data-directory");
      case "initialcluster", "advertiseclienturls", "initialadvertisepeerurls" ->
          throw setBy("kvorum.embedded.members");
      case "listenclienturls", "listenpeerurls" ->
          throw setBy("kvorum.embedded.members and kvorum.embedded.listen-address");
      default -> {}
    }
    if (flag.matches("(peer)?(cert|key|trustedca)file")) {
      // These can give a port a certificate or a CA of its own, but do not turn on TLS.
      Assert.isTrue(
          isSet("kvorum.embedded.tls.certificate", properties),
          name + " requires kvorum.embedded.tls");
    } else if (flag.equals("autocompactionretention")
        || (flag.equals("autocompactionmode") && value.equals("revision"))) {
      // These are legitimate on their own: history-retention cannot keep everything, or count
      // revisions.
      Assert.isTrue(
          !isSet("kvorum.embedded.history-retention", properties),
          name + " conflicts with kvorum.embedded.history-retention");
    } else if (flag.matches("quotabackendbytes|undowindowbytes|.*memorybytes")) {
      checkBytes(value, MIN_BUDGET_BYTES);
    } else if (flag.equals("maxrequestbytes")) {
      checkBytes(value, MIN_REQUEST_BYTES);
    } else if (flag.equals("maxkeybytes")) {
      checkBytes(value, 1);
    }
  }

  /// Zero and negative values have special meanings, so the minimum does not apply to them.
  private void checkBytes(String value, int minBytes) {
    Assert.isTrue(
        value.matches(INTEGER),
        name + " takes a number of bytes, without a unit, as in 1048576 for 1 MiB");
    Assert.isTrue(
        !value.matches("[1-9]\\d{0,8}") || Integer.parseInt(value) >= minBytes,
        "%s takes a number of bytes, and %s is too few; the minimum is %s"
            .formatted(name, value, minBytes));
  }

  private IllegalArgumentException setBy(String properties) {
    return new IllegalArgumentException(name + " is set by " + properties + "; remove it");
  }

  private static boolean isSet(String property, Binder properties) {
    return properties.bind(property, String.class).isBound();
  }
}
