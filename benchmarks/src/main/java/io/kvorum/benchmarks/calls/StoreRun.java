package io.kvorum.benchmarks.calls;

import io.kvorum.benchmarks.calls.Call.Scope;
import io.kvorum.benchmarks.calls.Row.Side;
import io.kvorum.benchmarks.load.ProcessUsage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Times every row on one store, which both servers have. Reads come first, because the two
/// histories differ once a timed call has written.
///
/// @param nameFilter selects rows by [Row#name]
record StoreRun(
    Server kvorum,
    Server etcd,
    Store store,
    Store.Revisions revisions,
    RowTimer timer,
    Pattern nameFilter,
    CallsReport report) {
  private static final int MANY_CLIENTS = 16;

  /// @param wholeStore how the calls that read the whole store are timed
  void timeReads(Scope wholeStore) throws IOException, InterruptedException {
    timeEverywhere(
        concat(new Reads(store, revisions).calls(), new Watches(store, revisions).resuming()));
    time(
        new AdminCalls(store, revisions)
            .calls().stream()
                .map(call -> row(call, "admin API", 1, kvorum.overGrpc(call), Optional.empty()))
                .toList());
    timeEverywhere(Operations.onStore(wholeStore));
  }

  void timeWrites() throws IOException, InterruptedException {
    Reads reads = new Reads(store, revisions);
    long beforeChurn = kvorum.revision();
    List.of(kvorum, etcd).forEach(server -> store.writeChurn(server.client()));
    timeEverywhere(List.of(reads.listAfterChurn(beforeChurn), new Writes(store).queue()));
    timeEverywhere(List.of(reads.listBesideWrites(), Operations.compaction(revisions)));
    timeEverywhere(concat(new Writes(store).calls(), new Watches(store, revisions).live()));
    try (Tools tools = new Tools(kvorum, store)) {
      time(tools.rows(MANY_CLIENTS));
    }
  }

  /// Times the calls whose cost does not depend on the store.
  void timeOtherCalls() throws IOException, InterruptedException {
    timeEverywhere(concat(Accounts.calls(), Operations.onMember()));
  }

  private static List<Call> concat(List<Call> first, List<Call> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private void timeEverywhere(List<Call> calls) throws IOException, InterruptedException {
    List<Call> common = calls.stream().filter(call -> call.overAnyInterface().isPresent()).toList();
    time(rows(calls, "gRPC", Server::overGrpc));
    time(rows(common, "JSON gateway", Server::overGateway));
    if (!common.isEmpty()) {
      List.of(kvorum, etcd).forEach(Server::enableAuth);
      time(rows(common, "TLS and authentication", Server::overTls));
      List.of(kvorum, etcd).forEach(Server::disableAuth);
    }
  }

  private List<Row> rows(List<Call> calls, String via, BiFunction<Server, Call, Side> side) {
    List<Row> rows = new ArrayList<>();
    for (Call call : calls) {
      for (int clients : call.scope() == Scope.CONCURRENT ? List.of(1, MANY_CLIENTS) : List.of(1)) {
        rows.add(
            row(call, via, clients, side.apply(kvorum, call), Optional.of(side.apply(etcd, call))));
      }
    }
    return rows;
  }

  private Row row(Call call, String via, int clients, Side ours, Optional<Side> baseline) {
    return new Row(
        call.name(), via, store.name, clients, call.scope(), call.check(), ours, baseline);
  }

  /// All rows warm up before any is measured, so that the compiler has seen every path.
  private void time(List<Row> all) throws IOException, InterruptedException {
    List<Row> rows = all.stream().filter(row -> nameFilter.matcher(row.name()).find()).toList();
    for (Row row : rows.reversed()) { // many clients first, because they get more done
      timer.warmUp(row);
    }
    if (!rows.isEmpty()) {
      ProcessUsage.awaitIdle(kvorum.pid);
    }
    for (Row row : rows) {
      report.add(timer.measure(row));
    }
  }
}
