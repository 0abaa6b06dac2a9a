package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.client.Delete;
import io.kvorum.client.Get;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;

/// `check …`: puts a load on the cluster and judges the result.
final class CheckCommands {
  private static final int SECONDS = 60;
  private static final int PERF_KEY_BYTES = 256;
  private static final int VALUE_BYTES = 1024;
  private static final double LEAST_SHARE = 0.9; // of the writes that the load asks for
  private static final double SLOWEST_SECONDS = 0.5;
  private static final double LARGEST_DEVIATION = 0.1;
  private static final String MEMORY = "process_resident_memory_bytes";

  private CheckCommands() {}

  /// The size of a load.
  ///
  /// @param perSecond writes per second of `check perf`
  /// @param keys number of keys that `check datascale` writes
  /// @param clients how many writes are in progress at the same time
  private record Load(int perSecond, int keys, int clients) {
    static Load of(String name) {
      return switch (name) {
        case "s", "small" -> new Load(150, 10_000, 50);
        case "m", "medium" -> new Load(1000, 100_000, 200);
        case "l", "large" -> new Load(8000, 1_000_000, 500);
        case "xl", "xLarge" -> new Load(15_000, 3_000_000, 1000);
        default -> throw new Failure(Failure.UNSUPPORTED, "unknown load option " + name);
      };
    }
  }

  private static List<Flag> flags(String prefix) {
    return List.of(
        Flag.text("load", "s", "size of the load: s, m, l or xl"),
        Flag.text("prefix", prefix, "prefix of the keys that it writes and then deletes"),
        Flag.toggle("auto-compact", "compact the history afterwards"),
        Flag.toggle("auto-defrag", "defragment the members afterwards"));
  }

  static Command perf() {
    return new Command(
        "check perf",
        "",
        "Writes for a minute and judges the speed.",
        flags("/etcdctl-check-perf/"),
        CheckCommands::perf);
  }

  private static void perf(Invocation call) throws InterruptedException {
    Load load = Load.of(call.given().text("load"));
    Client client = call.client();
    refuseOwnKeys(call, client);
    TimedPuts puts = new TimedPuts(client, call.given().text("prefix"), load.clients());
    puts.runAtRate(load.perSecond(), SECONDS, PERF_KEY_BYTES, VALUE_BYTES);
    boolean isClean = cleanUp(call, client);

    double perSecond = (double) puts.done() / SECONDS;
    boolean isGood = reportErrors(call, puts) && isClean;
    isGood &=
        judge(
            call,
            perSecond >= LEAST_SHARE * load.perSecond(),
            "PASS: Throughput is %d writes/s",
            "FAIL: Throughput too low: %d writes/s",
            (long) perSecond + 1);
    isGood &=
        judge(
            call,
            puts.slowestSeconds() <= SLOWEST_SECONDS,
            "PASS: Slowest request took %fs",
            "Slowest request took too long: %fs",
            puts.slowestSeconds());
    isGood &=
        judge(
            call,
            puts.deviationSeconds() <= LARGEST_DEVIATION,
            "PASS: Stddev is %fs",
            "Stddev too high: %fs",
            puts.deviationSeconds());
    if (!judge(call, isGood, "PASS", "FAIL")) {
      throw Failure.silent(Failure.FAILED);
    }
  }

  private static boolean judge(
      Invocation call, boolean isGood, String good, String bad, Object... figures) {
    call.streams().output().append(String.format(Locale.ROOT, isGood ? good : bad, figures) + "\n");
    return isGood;
  }

  static Command dataScale() {
    return new Command(
        "check datascale",
        "",
        "Writes many keys and shows how much memory they take at the first endpoint.",
        flags("/etcdctl-check-datascale/"),
        CheckCommands::dataScale);
  }

  private static void dataScale(Invocation call) throws InterruptedException {
    Load load = Load.of(call.given().text("load"));
    String endpoint = call.endpoints().get(0);
    Client client = call.client(endpoint);
    refuseOwnKeys(call, client);
    double before = memory(call, endpoint, "before");
    call.streams()
        .output()
        .append(
            "Start data scale check for work load [%d key-value pairs, %d bytes per key-value, %d concurrent clients].%n"
                .formatted(load.keys(), VALUE_BYTES, load.clients()))
        .flush();
    TimedPuts puts = new TimedPuts(client, call.given().text("prefix"), load.clients());
    puts.run(load.keys(), VALUE_BYTES);
    double after = memory(call, endpoint, "after");
    boolean isClean = cleanUp(call, client);
    if (!reportErrors(call, puts) || !isClean) {
      throw Failure.silent(Failure.FAILED);
    }
    var _ =
        judge(
            call,
            true,
            "PASS: Approximate system memory used : %.2f MB.",
            "",
            (after - before) / (1 << 20));
  }

  private static double memory(Invocation call, String endpoint, String when) {
    try {
      OptionalDouble bytes = MetricsPage.read(endpoint, call.tls(), MEMORY);
      if (bytes.isPresent()) {
        return bytes.getAsDouble();
      }
    } catch (IOException e) {
      // Reported below.
    }
    throw new Failure(
        Failure.FAILED, "FAIL: Could not read " + MEMORY + " " + when + " the put operations.");
  }

  /// Refuses to start if there are keys under the prefix, because all of them are deleted at the
  /// end.
  private static void refuseOwnKeys(Invocation call, Client client) {
    String prefix = call.given().text("prefix");
    if (Invocation.await(client.kv().get(Get.prefix(prefix).limit(1))).getCount() > 0) {
      throw new Failure(
          Failure.INVALID_INPUT,
          "prefix "
              + Quoted.quote(prefix)
              + " has keys. Delete with 'etcdctl del --prefix "
              + prefix
              + "' first");
    }
  }

  private static boolean reportErrors(Invocation call, TimedPuts puts) {
    puts.errors()
        .forEach(
            (text, count) ->
                call.streams().output().append("FAIL: ERROR(" + text + ") -> " + count + "\n"));
    return puts.errors().isEmpty();
  }

  private static boolean cleanUp(Invocation call, Client client) {
    try {
      long revision =
          Invocation.await(client.kv().delete(Delete.prefix(call.given().text("prefix"))))
              .getHeader()
              .getRevision();
      if (call.given().isOn("auto-compact")) {
        call.streams().output().append("Compacting with revision " + revision + "\n");
        var _ = Invocation.await(client.kv().compact(revision));
        call.streams().output().append("Compacted with revision " + revision + "\n");
      }
      if (call.given().isOn("auto-defrag")) {
        for (String endpoint : call.endpoints()) {
          call.streams().output().append("Defragmenting " + Quoted.quote(endpoint) + "\n");
          var _ = Invocation.await(call.client(endpoint).maintenance().defragment());
          call.streams().output().append("Defragmented " + Quoted.quote(endpoint) + "\n");
        }
      }
      return true;
    } catch (ClientException e) {
      call.streams()
          .output()
          .append("FAIL: Cleanup failed during key deletion: ERROR(" + Problems.text(e) + ")\n");
      return false;
    }
  }
}
