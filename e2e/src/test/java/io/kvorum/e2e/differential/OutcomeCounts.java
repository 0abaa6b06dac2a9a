package io.kvorum.e2e.differential;

import com.google.protobuf.Message;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Counts outcomes per command type, to show whether a script covered enough cases.
final class OutcomeCounts {
  private final NavigableMap<String, Integer> counts = new TreeMap<>();

  void count(Command command, RpcResult rpcResult) {
    String outcome =
        command.getClass().getSimpleName()
            + ": "
            + switch (rpcResult) {
              case RpcResult.Success(WatchResponse watch) -> watchOutcome(watch);
              case RpcResult.Success(Message _) -> "OK";
              case RpcResult.Failed(_, var text) -> text;
              case RpcResult.NoResponse _ -> "silent";
            };
    counts.merge(outcome, 1, Integer::sum);
  }

  private static String watchOutcome(WatchResponse response) {
    return Optional.of(response.getCancelReason()).filter(reason -> !reason.isEmpty()).orElse("OK");
  }

  int of(String outcome) {
    return counts.getOrDefault(outcome, 0);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    counts.forEach(
        (outcome, count) -> text.append(outcome).append(" = ").append(count).append('\n'));
    return text.toString();
  }
}
