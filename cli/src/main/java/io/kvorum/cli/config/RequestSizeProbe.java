package io.kvorum.cli.config;

import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.GeneralSettings;
import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Prints the `--max-request-bytes` that a member would use with the same arguments and
/// environment.
///
/// The heap must grow with that limit, but its size is fixed before the member's JVM starts. The
/// launcher therefore runs this program first, instead of parsing flags and YAML itself.
public final class RequestSizeProbe {
  private RequestSizeProbe() {}

  public static void main(String[] arguments) {
    System.out.println(maxRequestBytes(List.of(arguments), System.getenv()));
  }

  /// Returns the limit, or 0 if it is unknown. Errors are left for the member to report.
  static int maxRequestBytes(List<String> arguments, Map<String, String> environment) {
    if (readsFromPipe(arguments, environment)) {
      return 0;
    }
    try {
      return ServerFlags.parse(arguments, environment, Optional::empty)
              instanceof CommandLine.Run run
          ? run.settings().get(GeneralSettings.MAX_REQUEST_BYTES)
          : 0;
    } catch (ConfigException _) {
      return 0;
    }
  }

  /// Returns whether the configuration file is something other than a regular file. If this program
  /// read a pipe, nothing would be left for the member.
  private static boolean readsFromPipe(List<String> arguments, Map<String, String> environment) {
    if (!(GoFlagParser.parse(arguments) instanceof GoFlagParser.Result.Parsed(var flags))) {
      return false;
    }
    String file = ServerFlags.configFile(flags, environment);
    return !file.isEmpty() && !new File(file).isFile();
  }
}
