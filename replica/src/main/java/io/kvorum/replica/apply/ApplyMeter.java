package io.kvorum.replica.apply;

import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proto.command.LogCommand;

/// Records metrics for the `apply` thread. The methods run on that thread and must not block.
public interface ApplyMeter {
  /// A no-op implementation.
  ApplyMeter NONE =
      new ApplyMeter() {
        @Override
        public void executed(LogCommand command, ApplyResult result, long nanos) {}

        @Override
        public void committed(long nanos) {}
      };

  /// Records that a command took `nanos` to execute.
  void executed(LogCommand command, ApplyResult result, long nanos);

  /// Records that a batch took `nanos` to commit to the store.
  void committed(long nanos);
}
