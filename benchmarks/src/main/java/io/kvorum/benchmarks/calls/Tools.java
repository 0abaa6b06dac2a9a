package io.kvorum.benchmarks.calls;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.options.GetOption;
import io.kvorum.benchmarks.RunInfo;
import io.kvorum.benchmarks.calls.Row.Side;
import io.kvorum.client.Codec;
import io.kvorum.client.KeyValueStore;
import io.kvorum.client.KvorumClient;
import io.kvorum.e2e.OptionalProgram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// The Java client beside jetcd, and `kvorum ctl` beside etcdctl. All four call the same Kvorum
/// member.
final class Tools implements AutoCloseable {
  private final String endpoint;
  private final Store store;
  private final KvorumClient javaClient;
  private final io.etcd.jetcd.Client jetcd;

  Tools(Server kvorum, Store store) {
    this.endpoint = "127.0.0.1:" + kvorum.port;
    this.store = store;
    this.javaClient = KvorumClient.connect(endpoint);
    this.jetcd = io.etcd.jetcd.Client.builder().endpoints("http://" + endpoint).build();
  }

  List<Row> rows(int manyClients) {
    List<Row> rows = new ArrayList<>();
    for (int clients : List.of(1, manyClients)) {
      rows.addAll(javaRows(clients));
    }
    rows.add(command("get", random -> List.of("get", key(random))));
    rows.add(command("range of 100 keys", random -> List.of("get", "--prefix", namespace(random))));
    rows.add(
        command(
            "range of the large values",
            _ -> List.of("get", "--prefix", store.largeValues.prefix(), "--command-timeout=1m")));
    rows.add(command("put", _ -> List.of("put", store.busy.prefix(), "value")));
    return rows;
  }

  private List<Row> javaRows(int clients) {
    KeyValueStore<String, byte[]> ours =
        javaClient.withCodec(Codec.<byte[]>of(value -> value, bytes -> bytes));
    KV theirs = jetcd.getKVClient();
    GetOption prefix = GetOption.builder().isPrefix(true).build();
    return List.of(
        javaRow(
            "get",
            clients,
            (_, random) -> responses(ours.get(key(random)).stream().map(kv -> kv.value())),
            (_, random) ->
                responses(
                    theirs.get(sequence(key(random))).get().getKvs().stream()
                        .map(kv -> kv.getValue().getBytes()))),
        javaRow(
            "range of 100 keys",
            clients,
            (_, random) ->
                responses(ours.scanPrefix(namespace(random)).stream().map(kv -> kv.value())),
            (_, random) ->
                responses(
                    theirs.get(sequence(namespace(random)), prefix).get().getKvs().stream()
                        .map(kv -> kv.getValue().getBytes()))),
        javaRow(
            "put",
            clients,
            (_, _) -> {
              ours.put(store.busy.prefix(), new byte[store.objects.valueBytes()]);
              return List.of();
            },
            (_, _) -> {
              theirs
                  .put(
                      sequence(store.busy.prefix()),
                      ByteSequence.from(new byte[store.objects.valueBytes()]))
                  .get();
              return List.of();
            }));
  }

  private Row javaRow(String call, int clients, Row.Task ours, Row.Task theirs) {
    long pid = ProcessHandle.current().pid();
    return new Row(
        call,
        "Java client, beside jetcd",
        store.name,
        clients,
        Call.Scope.CONCURRENT,
        Check.EXACT,
        new Side(pid, ours),
        Optional.of(new Side(pid, theirs)));
  }

  private Row command(String call, Function<RandomGenerator, List<String>> arguments) {
    Side ctl = program(List.of(RunInfo.root().resolve("kvorum").toString(), "ctl"), arguments);
    Side etcdctl = program(List.of(OptionalProgram.ETCDCTL.require().toString()), arguments);
    return new Row(
        call,
        "ctl, beside etcdctl",
        store.name,
        1,
        Call.Scope.SERIAL,
        Check.EXACT,
        ctl,
        Optional.of(etcdctl));
  }

  private Side program(List<String> program, Function<RandomGenerator, List<String>> arguments) {
    return new Side(
        Side.NO_PROCESS,
        (_, random) -> {
          List<String> command = new ArrayList<>(program);
          command.add("--endpoints=" + endpoint);
          command.addAll(arguments.apply(random));
          Process process =
              new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
          byte[] output = process.getInputStream().readAllBytes();
          if (process.waitFor() != 0) {
            throw new IOException(command + " failed");
          }
          return responses(Stream.of(output));
        });
  }

  private String key(RandomGenerator random) {
    return store.objects.anyKey(random).toStringUtf8();
  }

  private String namespace(RandomGenerator random) {
    String key = key(random);
    return key.substring(0, key.lastIndexOf('/') + 1);
  }

  private static ByteSequence sequence(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private static List<Response<BytesValue>> responses(Stream<byte[]> values) {
    return values
        .<Response<BytesValue>>map(value -> () -> BytesValue.of(ByteString.copyFrom(value)))
        .toList();
  }

  @Override
  public void close() {
    javaClient.close();
    jetcd.close();
  }
}
