package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A budget from which calls take what is spare, without ever waiting (decision 13).
///
/// A call that gets less than it wants makes do: it sends a smaller piece, or sorts in a file. So
/// nothing has to be taken back from anybody, and a client that stalls holds up nobody.
///
/// **A call gets at most half of what is unused, after subtracting its tenant's usage a second
/// time.** Each thus leaves some for the next, and a tenant that holds a lot gets less than the
/// others. For example, the limit is 160 MiB. However many calls tenant A makes and stalls, they
/// approach 80 MiB together. B's then approach 40 MiB, and the first call of C still gets 20.
///
/// Thread-safe.
public final class SparePool {
  private static final String SHARED_TENANT = "shared copies";

  private final long limitBytes;

  @GuardedBy("this")
  private long usedBytes;

  @GuardedBy("this")
  private final Map<String, Long> tenantBytes = new HashMap<>();

  public SparePool(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /// Returns an empty grant for a call.
  public Grant open(CallAccount call) {
    return new Grant(call, call.client().tenantName());
  }

  /// Returns an empty grant that belongs to no call. All of these together count as one tenant.
  Grant openShared() {
    return new Grant(null, SHARED_TENANT);
  }

  public long limitBytes() {
    return limitBytes;
  }

  public synchronized long usedBytes() {
    return usedBytes;
  }

  private synchronized long resize(Grant grant, long wantedBytes) {
    long spareBytes = limitBytes - usedBytes - tenantBytes.getOrDefault(grant.tenant, 0L);
    long bytes = Math.min(wantedBytes, grant.bytes + Math.max(0, spareBytes) / 2);
    long growth = bytes - grant.bytes;
    if (growth != 0) {
      usedBytes += growth;
      tenantBytes.merge(grant.tenant, growth, (held, more) -> held == -more ? null : held + more);
      if (grant.call != null && grant.bytes == 0) {
        grant.call.pin();
      } else if (grant.call != null && bytes == 0) {
        grant.call.unpin();
      }
      grant.bytes = bytes;
    }
    return bytes;
  }

  /// What one call holds for one purpose. While that is anything, the call is
  /// [pinning][CallAccount#pin].
  public final class Grant {
    private final @Nullable CallAccount call;
    private final String tenant;
    private long bytes; // guarded by the pool

    private Grant(@Nullable CallAccount call, String tenant) {
      this.call = call;
      this.tenant = tenant;
    }

    /// Shrinks to `wantedBytes`, or grows toward that as far as there is room. Returns the new
    /// size.
    public long resize(long wantedBytes) {
      return SparePool.this.resize(this, wantedBytes);
    }

    /// Gives everything back. The grant can grow again.
    public void release() {
      var unused = resize(0);
    }
  }
}
