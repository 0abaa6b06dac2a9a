package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/// Bounds the disk space that slow clients pin (decision 13).
///
/// A response that is streamed from a database snapshot keeps that snapshot open until the client
/// has read everything. Meanwhile, the database cannot free any data that has been overwritten or
/// deleted since the snapshot was taken.
///
/// A timeout would end slow readers that do no harm, so this class measures a snapshot's age in
/// bytes: the amount of data that the store has replaced since. A call is ended once that exceeds
/// the limit. Everything that the open snapshots pin was replaced after the oldest of them was
/// taken, so the limit holds for any number of them together.
///
/// For example, with a limit of 1 GiB, a reader has about 100 seconds while clients overwrite 10
/// MiB per second, and unlimited time while the store is idle.
///
/// Thread-safe.
public final class SnapshotPins {
  private final LongSupplier replacedBytes;
  private final long limitBytes;

  @GuardedBy("this")
  private final Set<Pin> pins = new LinkedHashSet<>(); // oldest first

  /// @param replacedBytes the total size of all versions that the store has ever replaced
  public SnapshotPins(LongSupplier replacedBytes, long limitBytes) {
    this.replacedBytes = replacedBytes;
    this.limitBytes = limitBytes;
  }

  /// Records that a call holds a snapshot until its client has read the response.
  ///
  /// @param onPreempted must end the call, and must not block
  public synchronized Pin add(CallAccount call, Runnable onPreempted) {
    Pin pin = new Pin(call, onPreempted);
    pins.add(pin);
    call.pin();
    return pin;
  }

  /// Preempts the calls whose snapshots are too old. Called a few times per second.
  public void tick() {
    long oldestAllowed = replacedBytes.getAsLong() - limitBytes;
    List<Pin> expired;
    synchronized (this) {
      expired = pins.stream().takeWhile(pin -> pin.startBytes < oldestAllowed).toList();
    }
    for (Pin pin : expired) {
      pin.release();
      pin.onPreempted.run();
    }
  }

  private synchronized boolean remove(Pin pin) {
    return pins.remove(pin);
  }

  /// One call's snapshot.
  public final class Pin {
    private final CallAccount call;
    private final Runnable onPreempted;
    private final long startBytes = replacedBytes.getAsLong();

    private Pin(CallAccount call, Runnable onPreempted) {
      this.call = call;
      this.onPreempted = onPreempted;
    }

    /// Records that the snapshot has been closed. Idempotent.
    public void release() {
      if (remove(this)) {
        call.unpin();
      }
    }
  }
}
