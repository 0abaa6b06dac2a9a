package io.kvorum.server.pipeline;

import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.kv.TxnPath;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.concurrent.Executor;

/// Rejects a command that could put a key longer than `--max-key-bytes`, before it is proposed.
/// Reads and deletes are not limited, so that longer keys that already exist can be removed.
/// Thread-safe.
public final class KeySizeLimiter implements WriteExecutor.Submitter {
  private final WriteExecutor.Submitter next;
  private final int maxKeyBytes;

  public KeySizeLimiter(WriteExecutor.Submitter next, int maxKeyBytes) {
    this.next = next;
    this.maxKeyBytes = maxKeyBytes;
  }

  @Override
  public void submit(
      Principal principal,
      LogCommand.Builder command,
      Executor loop,
      ProposalTracker.Callback callback) {
    if (putsLongKey(command)) {
      loop.execute(() -> callback.onFailed(new ProposalFailure.KeyTooLarge(maxKeyBytes)));
    } else {
      next.submit(principal, command, loop, callback);
    }
  }

  private boolean putsLongKey(LogCommand.Builder command) {
    if (command.hasTxn()) {
      return TxnPath.containsOperation(
          command.getTxn(),
          operation -> operation.hasRequestPut() && hasLongKey(operation.getRequestPut()));
    }
    return command.hasPut() && hasLongKey(command.getPut());
  }

  private boolean hasLongKey(PutRequest put) {
    return put.getKey().size() > maxKeyBytes;
  }
}
