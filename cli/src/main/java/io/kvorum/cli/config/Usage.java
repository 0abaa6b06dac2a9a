package io.kvorum.cli.config;

import io.kvorum.server.config.Setting;
import java.util.Locale;
import java.util.Optional;

/// Renders the `--help` and `--version` output.
final class Usage {
  static final String SYNOPSIS =
      """
      Usage:

        kvorum server [flags]
          Start a member.

        kvorum server --version
          Show the server version.

        kvorum server --help
          List the server flags.

        kvorum server --config-file FILE
          Start a member using a configuration file. Note that if a configuration file is provided, other command line flags and environment variables will be ignored.

      A command comes before its flags. 'kvorum --help' lists the other commands.
      """;

  /// The version from the JAR manifest, which is absent when not running from a JAR.
  private static final String REVISION =
      Optional.ofNullable(Usage.class.getPackage().getImplementationVersion())
          .orElse("Not provided");

  private Usage() {}

  static String formatFlags() {
    StringBuilder text = new StringBuilder();
    String section = "";
    for (Setting<?> setting : ProgramSettings.TABLE.all()) {
      if (!setting.section().equals(section)) {
        section = setting.section();
        text.append('\n').append(section).append(":\n");
      }
      append(text, setting);
    }
    return text.toString();
  }

  /// Deprecated aliases get a single line that points to their replacement.
  private static void append(StringBuilder text, Setting<?> flag) {
    String note =
        switch (flag.policy()) {
          case Setting.Policy.Supported _ -> "";
          case Setting.Policy.Ignored(var reason) -> "No effect: " + reason + ".";
          case Setting.Policy.Unsupported(var reason) -> "Unsupported: " + reason + ".";
          case Setting.Policy.RenamedTo(var name) -> "Deprecated: use --" + name + ".";
          case Setting.Policy.ReplacedByGate(var gate) ->
              "Deprecated: use --feature-gates=" + gate + "=true.";
        };
    text.append("  --").append(flag.name());
    if (!flag.help().isEmpty()) {
      text.append(" '").append(flag.defaultValue()).append("'\n   ");
      text.append(' ').append(flag.help().replace("`", ""));
    }
    text.append(note.isEmpty() ? "" : " ").append(note).append('\n');
  }

  /// Returns the four-line version output. Tools parse the first line.
  static String formatVersion(String etcdVersion) {
    return """
    etcd Version: %s
    Git SHA: %s
    Go Version: none (Kvorum on Java %s)
    Go OS/Arch: %s/%s
    """
        .formatted(etcdVersion, REVISION, Runtime.version(), operatingSystem(), architecture());
  }

  private static String operatingSystem() {
    String name = System.getProperty("os.name", "unknown").toLowerCase(Locale.ROOT);
    return name.startsWith("mac") ? "darwin" : name.replace(' ', '-');
  }

  private static String architecture() {
    return switch (System.getProperty("os.arch", "unknown")) {
      case "amd64", "x86_64" -> "amd64";
      case "aarch64" -> "arm64";
      case String other -> other;
    };
  }
}
