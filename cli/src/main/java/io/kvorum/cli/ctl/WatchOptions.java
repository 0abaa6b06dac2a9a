package io.kvorum.cli.ctl;

import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.KeyRangeOptions;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The arguments for a single watch, from the command line or a line of interactive input.
final class WatchOptions {
  static final String KEY_VARIABLE = "ETCDCTL_WATCH_KEY";
  private static final String RANGE_END_VARIABLE = "ETCDCTL_WATCH_RANGE_END";

  @Parameters(hidden = true)
  private List<String> positionals = new ArrayList<>();

  @Mixin private KeyRangeOptions rangeOptions = new KeyRangeOptions();

  @Option(names = "--rev", description = "Start at this revision, time or age.")
  private RevisionArgument start = RevisionArgument.none();

  @Option(names = "--prev-kv", description = "Also print the previous key-value.")
  private boolean prevKv;

  @Option(names = "--progress-notify", description = "Report progress while there are no events.")
  private boolean progressNotify;

  /// A watch specification and the command to run for each event. The command can be empty.
  record Subscription(WatchSpec spec, List<String> command) {}

  /// @param arguments the raw arguments, needed because picocli does not report the position of
  ///   `--`
  Subscription resolve(List<String> arguments, Map<String, String> environment, RpcClient client) {
    int separator = arguments.indexOf("--");
    List<String> command =
        separator < 0 ? List.of() : arguments.subList(separator + 1, arguments.size());
    if (separator >= 0 && command.isEmpty()) {
      throw CommandException.badArguments("expected a command after --");
    }
    List<String> keys = positionals.subList(0, Math.max(0, positionals.size() - command.size()));
    WatchSpec spec = WatchSpec.of(range(resolveKeys(keys, environment)));
    long revision = start.resolve(() -> client);
    if (revision > 0) {
      // The revision that was current at some time was created before it.
      spec = spec.from(start instanceof RevisionArgument.Revision ? revision : revision + 1);
    }
    if (prevKv) {
      spec = spec.withPrevKv();
    }
    return new Subscription(progressNotify ? spec.withProgressNotify() : spec, command);
  }

  private static List<String> resolveKeys(List<String> keys, Map<String, String> environment) {
    String key = environment.getOrDefault(KEY_VARIABLE, "");
    String end = environment.getOrDefault(RANGE_END_VARIABLE, "");
    if (key.isEmpty() && end.isEmpty()) {
      return keys;
    }
    if (key.isEmpty()) {
      throw CommandException.badArguments(RANGE_END_VARIABLE + " requires " + KEY_VARIABLE);
    }
    if (!keys.isEmpty()) {
      throw CommandException.badArguments("both <key> and " + KEY_VARIABLE + " are set");
    }
    return end.isEmpty() ? List.of(key) : List.of(key, end);
  }

  private RequestRange range(List<String> keys) {
    if (keys.isEmpty() || keys.size() > 2) {
      throw CommandException.badArguments("expected <key> [<range_end>]");
    }
    return rangeOptions.toRange(
        SurrogateEscape.encode(keys.getFirst()),
        keys.size() == 2 ? SurrogateEscape.encode(keys.getLast()) : null);
  }
}
