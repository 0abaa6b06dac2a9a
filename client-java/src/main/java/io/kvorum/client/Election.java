package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.coordination.Contender;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.QueuedKey;
import java.lang.System.Logger.Level;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The implementation of [KvorumClient#lead] and [KvorumClient#leader].
final class Election {
  private static final System.Logger log = System.getLogger(Election.class.getName());

  private final Coordinator coordinator;
  private final ClientRuntime runtime;
  private final KvClient kv;
  private final ByteString name;

  Election(Coordinator coordinator, ByteString name) {
    this.coordinator = coordinator;
    this.runtime = coordinator.runtime();
    this.kv = runtime.rpc().kv().withTimeout(coordinator.timeout());
    this.name = name;
  }

  Optional<String> leader() {
    runtime.checkOpen();
    return runtime
        .await(kv.get(QueuedKey.firstKeyRequest(name)), Outcome.NOT_APPLIED)
        .getKvsList()
        .stream()
        .findFirst()
        .map(leader -> leader.getValue().toStringUtf8());
  }

  void lead(String value, LeaderTask task) {
    Contender candidate = Contender.exclusive(name, ByteString.copyFromUtf8(value));
    boolean isDone = false;
    while (!isDone) {
      LockHandle handle = campaign(candidate);
      DefaultPermit leadership = coordinator.permit(handle);
      try {
        isDone = runTerm(task, handle, leadership);
      } finally {
        resign(leadership);
      }
    }
  }

  /// Waits for leadership, and backs off after each failure that can heal.
  private LockHandle campaign(Contender candidate) {
    Deadline never = Deadline.after(ChronoUnit.FOREVER.getDuration());
    for (int failures = 1; ; failures++) {
      try {
        return coordinator.acquire(candidate, never).orElseThrow();
      } catch (ClientException e) {
        if (!Failures.isTransient(e) && !isCertificateRotation(e)) {
          throw e;
        }
        log.log(failures == 1 ? Level.WARNING : Level.DEBUG, "failed to campaign; retrying", e);
        CompletableFuture<Void> backoff = new CompletableFuture<>();
        runtime.rpc().retryLater(failures, () -> backoff.complete(null));
        runtime.await(backoff, Outcome.NOT_APPLIED);
      }
    }
  }

  /// Once TLS has worked, its failure is more likely to be temporary than a wrong setting.
  private boolean isCertificateRotation(ClientException failure) {
    return failure.reason() == Reason.TLS_FAILED && runtime.rpc().hasSucceeded();
  }

  /// Returns true if the task has returned as the leader, and false if leadership was lost.
  private boolean runTerm(LeaderTask task, LockHandle handle, DefaultPermit leadership) {
    Optional<Throwable> failure = runUntilLost(task, handle, leadership);
    // A fenced write can fail before the client has learned that its key is gone.
    boolean wasLost =
        !leadership.wasReleased()
            && ((failure.isPresent() && isDeleted(handle)) || !leadership.isHeld());
    if (wasLost) {
      return false;
    }
    if (failure.isPresent()) {
      runtime.checkOpen(); // closing the client also fails the task's calls
      throw new ClientException(
          Reason.CALLBACK_FAILED, Outcome.UNKNOWN, "the leader's task failed", failure.get());
    }
    return true;
  }

  /// Runs the task on a new thread, and returns what it threw. The task has exited by the time this
  /// method returns or throws.
  private Optional<Throwable> runUntilLost(LeaderTask task, LockHandle handle, Permit leadership) {
    CompletableFuture<Optional<Throwable>> exited = new CompletableFuture<>();
    CompletableFuture<Object> termEnded = CompletableFuture.anyOf(exited, handle.lost());
    ClientRuntime.Resource term =
        reason -> {
          termEnded.completeExceptionally(reason);
          return termEnded;
        };
    runtime.register(term);
    Thread thread = new Thread(() -> exited.complete(run(task, leadership)), "kvorum-leader");
    coordinator.session().delayCloseFor(thread, exited);
    thread.start();
    try {
      runtime.await(termEnded, Outcome.NOT_APPLIED);
    } finally {
      runtime.unregister(term);
      thread.interrupt();
      var unused = exited.join(); // uninterruptibly, so that two terms never overlap
    }
    return exited.join();
  }

  private static Optional<Throwable> run(LeaderTask task, Permit leadership) {
    try {
      task.run(leadership);
      return Optional.empty();
    } catch (Throwable e) {
      return Optional.of(e);
    }
  }

  /// Whether the key is known to be gone. Asks the cluster unless the client already knows.
  private boolean isDeleted(LockHandle handle) {
    if (!handle.isHeld()) {
      return true;
    }
    try {
      Txn exists = Txn.when(handle.guard());
      return !runtime.await(kv.txn(exists), Outcome.NOT_APPLIED).getSucceeded();
    } catch (ClientException e) {
      return false; // the caller reports the task's failure instead
    }
  }

  /// Waits for the resignation even if the thread has been interrupted, which is the usual way to
  /// stop leading.
  private void resign(Permit leadership) {
    if (runtime.isClosed()) {
      return; // the session is about to end, which also completes Permit.lost
    }
    boolean interrupted = Thread.interrupted();
    leadership.close();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
