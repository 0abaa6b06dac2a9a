package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.form.Form;
import io.kvorum.cli.ctl.form.SimpleForm;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.client.Client;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.client.Kv;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.List;
import java.util.Locale;

/// `get`: reads a key or a range.
final class GetCommand {
  static final List<Flag> FLAGS =
      List.of(
          Flag.toggle("prefix", "all keys that begin with <key>"),
          Flag.toggle("from-key", "all keys from <key> on"),
          Flag.number("limit", 0, "read at most this many keys"),
          Flag.number("rev", 0, "read the keys as they were at this revision"),
          Flag.text("order", "", "ASCEND or DESCEND"),
          Flag.text("sort-by", "", "CREATE, KEY, MODIFY, VALUE or VERSION"),
          Flag.text("consistency", "l", "l: linearizable; s: what the asked member has"),
          Flag.toggle("keys-only", "print keys without values"),
          Flag.toggle("count-only", "print only the number of keys (with -w fields)"),
          Flag.toggle("stream", "let the server send a large answer in pieces"),
          Flag.toggle("print-value-only", "print values without keys (with -w simple)"),
          Flag.number("min-create-rev", 0, "only keys created at this revision or later"),
          Flag.number("max-create-rev", 0, "only keys created at this revision or earlier"),
          Flag.number("min-mod-rev", 0, "only keys last changed at this revision or later"),
          Flag.number("max-mod-rev", 0, "only keys last changed at this revision or earlier"));

  private GetCommand() {}

  static Command command() {
    return new Command(
        "get", "<key> [range_end]", "Reads a key or a range of keys.", FLAGS, GetCommand::run);
  }

  private static void run(Invocation call) {
    Given given = call.given();
    Get get = request(given);
    Client client = call.client();
    Kv kv = client.kv();
    RangeResponse response =
        Invocation.await(given.isOn("stream") ? kv.getInPieces(get) : kv.get(get));
    Form form = call.form();
    if (given.isOn("count-only") && !form.name().equals("fields")) {
      throw Failure.badArguments("--count-only is only for `--write-out=fields`");
    }
    if (given.isOn("print-value-only")) {
      if (!(form instanceof SimpleForm simple)) {
        throw Failure.badArguments("print-value-only is only for `--write-out=simple`");
      }
      form = simple.withoutKeys();
    }
    form.get(response);
  }

  static Get request(Given given) {
    List<String> words = given.words();
    if (words.isEmpty()) {
      throw Failure.badArguments(
          "get command needs one argument as key and an optional argument as range_end");
    }
    KeyRanges.refuseTwoKinds(given);
    if (given.isOn("keys-only") && given.isOn("count-only")) {
      throw Failure.badArguments(
          "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
    }
    boolean isSerializable = isSerializable(given);
    KeyRange keys = KeyRanges.of(given);
    Get get = Get.of(keys).limit(given.number("limit"));
    if (isSerializable) {
      get = get.serializable();
    }
    if (given.number("rev") > 0) {
      get = get.revision(given.number("rev"));
    }
    get = get.sorted(target(given.text("sort-by")), order(given.text("order")));
    if (given.isOn("keys-only")) {
      get = get.keysOnly();
    }
    if (given.isOn("count-only")) {
      get = get.countOnly();
    }
    return between(get, given);
  }

  static boolean isSerializable(Given given) {
    String consistency = given.text("consistency");
    return switch (consistency) {
      case "s" -> true;
      case "l" -> false;
      default ->
          throw new Failure(
              Failure.UNSUPPORTED, "unknown consistency flag " + Quoted.quote(consistency));
    };
  }

  private static SortOrder order(String name) {
    return switch (name.toUpperCase(Locale.ROOT)) {
      case "" -> SortOrder.NONE;
      case "ASCEND" -> SortOrder.ASCEND;
      case "DESCEND" -> SortOrder.DESCEND;
      default -> throw new Failure(Failure.UNSUPPORTED, "bad sort order " + name);
    };
  }

  private static SortTarget target(String name) {
    return switch (name.toUpperCase(Locale.ROOT)) {
      case "", "KEY" -> SortTarget.KEY;
      case "CREATE" -> SortTarget.CREATE;
      case "MODIFY" -> SortTarget.MOD;
      case "VALUE" -> SortTarget.VALUE;
      case "VERSION" -> SortTarget.VERSION;
      default -> throw new Failure(Failure.UNSUPPORTED, "bad sort target " + name);
    };
  }

  private static Get between(Get all, Given given) {
    long createdSince = given.number("min-create-rev");
    long createdUntil = given.number("max-create-rev");
    long changedSince = given.number("min-mod-rev");
    long changedUntil = given.number("max-mod-rev");
    refuseEmpty("getMinCreateRev", createdSince, "getMaxCreateRev", createdUntil);
    refuseEmpty("getMinModRev", changedSince, "getMaxModRev", changedUntil);
    return all.createdSince(Math.max(0, createdSince))
        .createdUntil(Math.max(0, createdUntil))
        .changedSince(Math.max(0, changedSince))
        .changedUntil(Math.max(0, changedUntil));
  }

  private static void refuseEmpty(String sinceName, long since, String untilName, long until) {
    if (until > 0 && since > until) {
      throw new Failure(
          Failure.UNSUPPORTED, sinceName + "(=" + since + ") > " + untilName + "(=" + until + ")");
    }
  }
}
