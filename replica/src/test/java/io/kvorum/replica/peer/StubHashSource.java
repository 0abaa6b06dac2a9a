package io.kvorum.replica.peer;

import io.kvorum.mvcc.HashResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/// Returns a fixed hash for every request, unless marked busy.
public final class StubHashSource {
  static final int HASH = 4711;
  public static final PeerResponse.Version VERSION = new PeerResponse.Version("3.7.0", 2);
  boolean isBusy;

  static PeerResponse.Hash hashAt(long revision) {
    return new PeerResponse.HashSuccess(new HashResult(HASH, 3, revision), 99);
  }

  public CompletableFuture<PeerResponse.Hash> hash(long revision) {
    return isBusy
        ? CompletableFuture.failedFuture(new RejectedExecutionException("busy"))
        : CompletableFuture.completedFuture(hashAt(revision));
  }
}
