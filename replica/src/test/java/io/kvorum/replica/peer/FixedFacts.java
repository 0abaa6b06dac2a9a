package io.kvorum.replica.peer;

import io.kvorum.mvcc.HashResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/// Returns a fixed hash for every request, unless marked busy.
public final class FixedFacts {
  static final int HASH = 4711;
  public static final PeerAnswer.Version VERSION = new PeerAnswer.Version("3.7.0", 2);
  boolean isBusy;

  static PeerAnswer.Hash hashAt(long revision) {
    return new PeerAnswer.Hashed(new HashResult(HASH, 3, revision), 99);
  }

  public CompletableFuture<PeerAnswer.Hash> hash(long revision) {
    return isBusy
        ? CompletableFuture.failedFuture(new RejectedExecutionException("busy"))
        : CompletableFuture.completedFuture(hashAt(revision));
  }
}
