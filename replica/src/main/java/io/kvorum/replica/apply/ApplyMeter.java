package io.kvorum.replica.apply;

import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proto.command.LogCommand;

/// Measures the work of the thread `apply`. The thread calls these methods itself, so they must not
/// block.
public interface ApplyMeter {
  /// Measures nothing.
  ApplyMeter NONE =
      new ApplyMeter() {
        @Override
        public void executed(LogCommand command, ApplyResult result, long nanos) {}

        @Override
        public void committed(long nanos) {}
      };

  /// The thread has executed a command in `nanos`.
  void executed(LogCommand command, ApplyResult result, long nanos);

  /// The thread has committed a batch to the store in `nanos`.
  void committed(long nanos);
}
