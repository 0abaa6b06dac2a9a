package io.kvorum.common.fuzz;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/// Code that parses outside input, as a target for coverage-guided fuzzing.
///
/// An implementation is named `*FuzzTest` or `*FuzzIT`, and has a constructor without parameters.
/// `e2e/fuzz` runs it under Jazzer, and keeps the inputs that reached new code in its [Corpus]. As
/// a test, it replays its seeds and that corpus. One instance receives many inputs, one at a time,
/// and is then closed.
public interface FuzzTarget extends AutoCloseable {
  /// The stack size that the launcher gives every thread of a member.
  long STACK_BYTES = 512 << 10;

  /// Returns valid inputs for the fuzzer to mutate.
  List<byte[]> seeds() throws Exception;

  /// Processes one input, and returns normally if it was accepted or rejected as documented.
  /// Anything that this method throws is a finding.
  void fuzz(byte[] input) throws Exception;

  @Override
  default void close() {}

  @Test
  default void seedsAndCorpus_replayed_areAcceptedOrRejectedAsDocumented() throws Exception {
    try (FuzzTarget target = this) {
      for (Map.Entry<String, byte[]> input : Corpus.of(target).entrySet()) {
        FutureTask<Object> replay =
            new FutureTask<>(() -> {
              target.fuzz(input.getValue());
              return input;
            });
        Thread.ofPlatform().daemon().stackSize(STACK_BYTES).start(replay);
        try {
          replay.get();
        } catch (ExecutionException e) {
          throw new AssertionError("failed on input " + input.getKey(), e.getCause());
        }
      }
    }
  }
}
