package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Utf8;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The flags that every command has. Each can also be set by an environment variable, for example
/// `--endpoints` by `ETCDCTL_ENDPOINTS`.
final class GlobalFlags {
  static final List<Flag> ALL =
      List.of(
          new Flag(
              "endpoints",
              (char) 0,
              Flag.Kind.LIST,
              "127.0.0.1:2379",
              "client addresses of members"),
          Flag.text("write-out", "simple", "output: simple, fields, json, table or protobuf")
              .withLetter('w'),
          Flag.toggle("hex", "show bytes and ids in hexadecimal"),
          Flag.duration("command-timeout", "5s", "time limit, except for commands that wait"),
          Flag.duration("dial-timeout", "2s", "ignored: --command-timeout covers it"),
          Flag.duration("keepalive-time", "2s", "ignored: connections are checked every 10 s"),
          Flag.duration("keepalive-timeout", "6s", "ignored: a check fails after 5 s"),
          Flag.number("max-request-bytes", 0, "ignored: the server sets the limit"),
          Flag.number("max-recv-bytes", 0, "size limit for answers; 0 for none"),
          Flag.toggle("debug", "ignored"),
          new Flag(
              "insecure-transport",
              (char) 0,
              Flag.Kind.SWITCH,
              "true",
              "do not use TLS unless a URL or another flag asks for it"),
          Flag.toggle(
              "insecure-skip-tls-verify", "accept any certificate of servers; only for tests"),
          Flag.text("cacert", "", "file of the authorities that issue the servers' certificates"),
          Flag.text("cert", "", "file of the certificate that identifies this client"),
          Flag.text("key", "", "file of its private key"),
          Flag.text("user", "", "name, or name:password; without it, the password is asked for"),
          Flag.text("password", "", "password of --user"),
          Flag.text("auth-jwt-token", "", "token to use instead of --user"),
          new Flag(
              "insecure-discovery",
              (char) 0,
              Flag.Kind.SWITCH,
              "true",
              "accept discovered servers without a certificate for the domain"),
          Flag.text("discovery-srv", "", "find members by the SRV records of this domain")
              .withLetter('d'),
          Flag.text("discovery-srv-name", "", "suffix of the service name in these records"),
          Flag.toggle("help", "show this help").withLetter('h'));

  private GlobalFlags() {}

  /// Adds the flags that environment variables set. A flag that is set in both places is an error.
  static Given withEnvironment(Given given, Map<String, String> environment) {
    Map<String, String> values = new LinkedHashMap<>(given.values());
    for (Flag flag : ALL) {
      String variable = "ETCDCTL_" + flag.name().toUpperCase(Locale.ROOT).replace('-', '_');
      String value = environment.getOrDefault(variable, "");
      if (value.isEmpty()) {
        continue;
      }
      if (given.has(flag.name())) {
        throw new Failure(
            Failure.FAILED, "both --" + flag.name() + " and the variable " + variable + " are set");
      }
      if (isFit(flag, Utf8.encode(value))) {
        values.put(flag.name(), Utf8.encode(value));
      }
    }
    return new Given(given.flags(), values, given.words(), given.dashes());
  }

  /// Whether the flag accepts the value. etcdctl ignores variables whose values it would not
  /// accept.
  private static boolean isFit(Flag flag, String value) {
    try {
      flag.check(value);
      return true;
    } catch (BadText e) {
      return false;
    }
  }
}
