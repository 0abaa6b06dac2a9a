package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.KeyRange;
import io.kvorum.client.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The keys to watch, and the command to run at every event.
///
/// @param command empty if there is none
record WatchArguments(WatchSpec spec, List<String> command) {
  private static final String KEY = "ETCDCTL_WATCH_KEY";
  private static final String RANGE_END = "ETCDCTL_WATCH_RANGE_END";

  /// Reads the arguments of `watch`. Environment variables may name the keys instead.
  static WatchArguments of(Given given, Map<String, String> environment) {
    int dashes = given.dashes().orElse(given.words().size());
    List<String> keys = new ArrayList<>(given.words().subList(0, dashes));
    List<String> command = given.words().subList(dashes, given.words().size());
    if (given.dashes().isPresent() && command.isEmpty()) {
      throw Failure.badArguments("bad number of arguments (found separator --, but no commands)");
    }
    String key = environment.getOrDefault(KEY, "");
    if (!key.isEmpty()) {
      if (!keys.isEmpty()) {
        throw Failure.badArguments("bad number of arguments (found conflicting environment key)");
      }
      keys.add(Utf8.encode(key));
      String end = environment.getOrDefault(RANGE_END, "");
      if (!end.isEmpty()) {
        keys.add(Utf8.encode(end));
      }
    }
    if (keys.isEmpty()) {
      throw Failure.badArguments("bad number of arguments");
    }
    return new WatchArguments(spec(keys, given), command);
  }

  static void refuseEndWithoutKey(Map<String, String> environment) {
    String end = environment.getOrDefault(RANGE_END, "");
    if (!end.isEmpty() && environment.getOrDefault(KEY, "").isEmpty()) {
      throw Failure.badArguments(
          KEY + " is empty but got " + RANGE_END + "=" + Quoted.quote(Utf8.encode(end)));
    }
  }

  private static WatchSpec spec(List<String> words, Given given) {
    var key = RawWords.bytes(words.get(0));
    boolean isRange = words.size() == 2;
    if (isRange && given.isOn("prefix")) {
      throw Failure.badArguments("`range_end` and `--prefix` are mutually exclusive");
    }
    KeyRange single =
        isRange ? KeyRange.between(key, RawWords.bytes(words.get(1))) : KeyRange.key(key);
    WatchSpec spec = WatchSpec.of(given.isOn("prefix") ? KeyRange.prefix(key) : single);
    if (given.number("rev") > 0) {
      spec = spec.from(given.number("rev"));
    }
    if (given.isOn("prev-kv")) {
      spec = spec.withPrevious();
    }
    return given.isOn("progress-notify") ? spec.withProgress() : spec;
  }
}
