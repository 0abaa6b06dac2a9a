package io.kvorum.replica.apply;

import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proto.command.LogCommand;

/// Records metrics for the `apply` thread. The methods run on that thread and must not block.
public interface ApplyRecorder {
  /// A no-op implementation.
  ApplyRecorder NOOP =
      new ApplyRecorder() {
        @Override
        public void recordExecution(LogCommand command, ApplyResult result, long nanos) {}

        @Override
        public void recordCommit(long nanos) {}
      };

  /// Records that a command took `nanos` to execute.
  void recordExecution(LogCommand command, ApplyResult result, long nanos);

  /// Records that a batch took `nanos` to commit to the store.
  void recordCommit(long nanos);
}
