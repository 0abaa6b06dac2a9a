package io.kvorum.raft.scenario;

import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.Ready.ReadIndexResult;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Tracks a scenario's named proposals and reads and their outcomes.
final class TokenRegistry {
  private final Map<String, Long> tokens = new HashMap<>();
  private final Map<Long, ProposalRejection> rejections = new HashMap<>();
  private final Map<Long, ReadIndexResult> reads = new HashMap<>();
  private long last;

  long add(String name) {
    last++;
    tokens.put(name, last);
    return last;
  }

  void onRejected(long token, ProposalRejection rejection) {
    rejections.put(token, rejection);
  }

  /// Each read completes exactly once.
  void onReadResult(ReadIndexResult result) {
    if (reads.put(result.token(), result) != null) {
      throw new AssertionError("second verdict: " + result);
    }
  }

  Optional<ProposalRejection> rejection(String name) {
    return Optional.ofNullable(rejections.get(token(name)));
  }

  Optional<ReadIndexResult> read(String name) {
    return Optional.ofNullable(reads.get(token(name)));
  }

  private long token(String name) {
    Long token = tokens.get(name);
    if (token == null) {
      throw new IllegalArgumentException("nothing was named " + name);
    }
    return token;
  }
}
