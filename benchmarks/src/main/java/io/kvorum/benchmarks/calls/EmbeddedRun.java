package io.kvorum.benchmarks.calls;

import static io.kvorum.common.PortReservations.loopbackPort;

import io.kvorum.benchmarks.calls.Row.Side;
import io.kvorum.embedded.DurableMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Times the common calls of a member that is embedded in this JVM. Its CPU time includes the
/// client's.
record EmbeddedRun(Store store, Path directory) {
  private static final String VIA = "embedded";

  /// Does nothing unless the filter matches the interface and the store.
  void time(RowTimer timer, Pattern nameFilter, CallsReport report)
      throws IOException, InterruptedException {
    if (!nameFilter.matcher(VIA + "; " + store.name).find()) {
      return;
    }
    int port = loopbackPort();
    try (DurableMember _ = start(port);
        GrpcClient client = GrpcClient.connect(port, Optional.empty())) {
      List<Row> rows =
          Stream.concat(
                  new Reads(store, store.writeTo(client)).calls().stream(),
                  new Writes(store).calls().stream())
              .filter(call -> call.overAnyInterface().isPresent())
              .map(call -> row(call, client))
              .toList();
      for (Row row : rows) {
        timer.warmUp(row);
      }
      for (Row row : rows) {
        report.add(timer.measure(row));
      }
    }
  }

  private DurableMember start(int port) throws IOException {
    return DurableMember.builder()
        .name("embedded")
        .dataDirectory(directory)
        .clientUrl(URI.create("http://127.0.0.1:" + port))
        .set("quota-backend-bytes", CallsSuite.QUOTA_BYTES)
        .onFailure(Throwable::printStackTrace)
        .start();
  }

  private Row row(Call call, GrpcClient client) {
    Side side =
        new Side(ProcessHandle.current().pid(), (_, random) -> call.overGrpc().run(client, random));
    return new Row(
        call.name(), VIA, store.name, 1, call.scope(), call.check(), side, Optional.empty());
  }
}
