package io.kvorum.replica.apply;

import io.kvorum.replica.lease.LessorLimits;
import java.time.Duration;

/// Limits for the apply thread.
///
/// @param batchEntries the maximum number of entries per write batch. It is small so that the first
///   responses are sent while later entries are still being applied
/// @param batchBytes the payload size at which a batch is committed early
/// @param tokenTtl how long an unused auth token stays valid
public record ApplyLimits(
    int batchEntries, long batchBytes, LessorLimits lessor, Duration tokenTtl) {
  public ApplyLimits {
    if (batchEntries < 1 || batchBytes < 1) {
      throw new IllegalArgumentException("batch limits must be positive");
    }
  }

  /// Returns the defaults for the given timeouts.
  public static ApplyLimits of(Duration electionTimeout, Duration requestTimeout) {
    return new ApplyLimits(
        64, 8L << 20, LessorLimits.of(electionTimeout, requestTimeout), Duration.ofMinutes(5));
  }

  public ApplyLimits withBatch(int entries, long bytes) {
    return new ApplyLimits(entries, bytes, lessor, tokenTtl);
  }

  public ApplyLimits withTokenTtl(Duration ttl) {
    return new ApplyLimits(batchEntries, batchBytes, lessor, ttl);
  }
}
