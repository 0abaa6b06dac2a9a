package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.BUDGET;
import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.workload.Client;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;

/// Checks in a member's metrics that it holds nothing for clients that are gone.
final class BudgetChecker {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String CLIENT_MEMORY = "kvorum_client_memory_bytes";

  /// The connection that asks for the metrics is charged about 4,900 bytes.
  private static final int MAX_IDLE_BYTES = 5_000;

  private static final List<String> GAUGES =
      List.of(
          "etcd_server_proposals_pending",
          "etcd_debugging_mvcc_watcher_total",
          "etcd_debugging_mvcc_watch_stream_total",
          "etcd_debugging_mvcc_slow_watcher_total",
          "etcd_mvcc_db_open_read_transactions",
          CLIENT_MEMORY);

  private BudgetChecker() {}

  static void check(Node node) {
    Scheduler scheduler = Scheduler.current();
    long deadlineNanos = scheduler.nowNanos() + TIMEOUT.toNanos();
    for (List<String> held = findHeld(node); !held.isEmpty(); held = findHeld(node)) {
      BUDGET.check(scheduler.nowNanos() < deadlineNanos, "%s still has %s", node, held);
      scheduler.sleepMillis(1_000, 5_000);
    }
  }

  private static List<String> findHeld(Node node) {
    List<String> samples =
        scrape(node)
            .lines()
            .filter(line -> GAUGES.contains(line.substring(0, Math.max(0, line.indexOf(' ')))))
            .toList();
    BUDGET.check(samples.size() == GAUGES.size(), "%s reports only %s", node, samples);
    return samples.stream().filter(BudgetChecker::isHeld).toList();
  }

  private static boolean isHeld(String sample) {
    double value = Double.parseDouble(sample.substring(sample.indexOf(' ')));
    return sample.startsWith(CLIENT_MEMORY) ? value > MAX_IDLE_BYTES : value != 0;
  }

  private static String scrape(Node node) {
    try (SocketChannel socket = SocketChannel.open()) {
      socket.connect(new InetSocketAddress(node.host().address(), Client.PORT));
      while (!socket.finishConnect()) {
        Scheduler.current().sleepMillis(1, 10);
      }
      socket.write(
          UTF_8.encode("GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"));
      ByteBuffer response = ByteBuffer.allocate(4 << 20);
      long deadlineNanos = Scheduler.current().nowNanos() + TIMEOUT.toNanos();
      while (socket.read(response) >= 0) {
        LIVENESS.check(
            Scheduler.current().nowNanos() < deadlineNanos,
            "%s has stopped after %s bytes of metrics",
            node,
            response.position());
        Scheduler.current().sleepMillis(1, 10);
      }
      return new String(response.array(), 0, response.position(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
