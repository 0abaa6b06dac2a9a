package io.kvorum.admin.clients;

import com.google.protobuf.ByteString;
import io.kvorum.common.OwnerThread;
import io.kvorum.server.admission.LoadCounter;
import io.kvorum.server.admission.LoadCounter.MessageKind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// The load on one event loop during the last few seconds, by client and by prefix.
///
/// Each second has a bucket. The oldest bucket counts only with the fraction that the window still
/// covers, so a steady load reads the same at any instant. For example, at 12.3 s the window starts
/// at 7.3 s, and 70% of the bucket from 7 s to 8 s counts.
///
/// ```
///       ├───────────── window ─────────────┤ now
///   │───────│──────│──────│──────│──────│───────│
/// ```
///
/// Confined to its event loop.
final class LoadWindow {
  /// With a much shorter window, the ranking in `Top` would change with every burst. With a much
  /// longer one, it would be slow to show that a client has started or stopped.
  static final Duration LENGTH = Duration.ofSeconds(5);

  /// The number of clients, and of prefixes, that a bucket tracks. The error of a [LoadSketch] is
  /// inversely proportional to it, and the memory of every bucket on every event loop is
  /// proportional to it.
  static final int SKETCH_CAPACITY = 256;

  private static final long BUCKET_NANOS = Duration.ofSeconds(1).toNanos();

  private final OwnerThread owner = new OwnerThread("LoadWindow");
  private final Deque<Bucket> buckets = new ArrayDeque<>();

  private static final class Bucket {
    final LoadCounter total = new LoadCounter();
    final LoadSketch<ClientKey> clients = new LoadSketch<>(SKETCH_CAPACITY);
    final LoadSketch<ByteString> prefixes = new LoadSketch<>(SKETCH_CAPACITY);
    final long endNanos;

    Bucket(long nowNanos) {
      endNanos = nowNanos - Math.floorMod(nowNanos, BUCKET_NANOS) + BUCKET_NANOS;
    }

    /// Returns the fraction of this bucket that has not left the window.
    double weight(long nowNanos) {
      return Math.clamp((double) (endNanos - nowNanos + LENGTH.toNanos()) / BUCKET_NANOS, 0, 1);
    }
  }

  /// @param prefix null if the message is not about keys
  void add(
      long nowNanos, ClientKey client, @Nullable ByteString prefix, MessageKind kind, long bytes) {
    owner.check();
    Bucket bucket = buckets.peekLast();
    if (bucket == null || nowNanos - bucket.endNanos >= 0) {
      buckets.removeIf(old -> old.weight(nowNanos) == 0);
      bucket = new Bucket(nowNanos);
      buckets.add(bucket);
    }
    bucket.total.add(kind, bytes);
    bucket.clients.add(client, kind, bytes);
    if (prefix != null) {
      bucket.prefixes.add(prefix, kind, bytes);
    }
  }

  LoadSummary summarize(long nowNanos) {
    owner.check();
    LoadSummary summary = new LoadSummary();
    for (Bucket bucket : buckets) {
      double weight = bucket.weight(nowNanos);
      summary.addTotal(bucket.total.toLoad(weight));
      bucket.clients.forEach((client, load) -> summary.addClient(client, load.toLoad(weight)));
      bucket.prefixes.forEach((prefix, load) -> summary.addPrefix(prefix, load.toLoad(weight)));
    }
    return summary;
  }
}
