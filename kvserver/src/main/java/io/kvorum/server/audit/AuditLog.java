package io.kvorum.server.audit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.Threads;
import io.kvorum.server.audit.AuditRecord.Result;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member's audit log. Thread-safe; only [#open] and [#close] can block.
///
/// Records are encoded on the caller's thread, so the queue retains no requests and its size in
/// bytes is exact. The `audit` thread takes the whole queue at once, and retries until it is
/// written. A record is therefore dropped only at the limits of [#append], and a line with the
/// number of dropped records marks the gap.
public final class AuditLog implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AuditLog.class);

  /// Enough for the records of about 20,000 puts. A much smaller queue would drop records during a
  /// brief stall of the disk. The batch that is being written can be just as large, and takes
  /// memory in addition.
  static final int MAX_QUEUED_BYTES = 4 << 20;

  /// The rate limit for records of requests without effect: about 300 ordinary denials per second.
  private static final int REFILL_BYTES_PER_MILLI = 64;

  private static final int BURST_BYTES = 1 << 20;

  /// How long a gap can go unreported if no record follows it.
  private static final Duration GAP_REPORT_INTERVAL = Duration.ofMillis(500);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

  private final InstantSource clock;
  private final Thread writer;
  private final Set<PendingRecord> pendingRecords = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private List<byte[]> queue = new ArrayList<>();

  @GuardedBy("this")
  private int queuedBytes;

  @GuardedBy("this")
  private long droppedCount;

  /// The part of `droppedCount` that no line accounts for yet.
  @GuardedBy("this")
  private long unreportedCount;

  @GuardedBy("this")
  private long tokenBytes = BURST_BYTES;

  @GuardedBy("this")
  private long lastRefillMillis;

  @GuardedBy("this")
  private boolean isClosed;

  private AuditLog(AuditFile file, InstantSource clock) {
    this.clock = clock;
    this.writer = Threads.factory("audit").newThread(() -> writeUntilClosed(file));
  }

  /// Opens the log and starts its thread.
  public static AuditLog open(Path path, InstantSource clock) throws IOException {
    AuditLog audit = new AuditLog(new AuditFile(path), clock);
    audit.writer.start();
    return audit;
  }

  /// Queues a record, or drops it if the queue is full. Even a client without credentials can send
  /// requests that have no effect, so their records are also rate-limited and get only half of the
  /// queue. They can thus neither fill the disk quickly nor displace the record of a write.
  public void append(AuditRecord record) {
    Instant now = clock.instant();
    byte[] line = AuditEncoder.encode(now, record);
    synchronized (this) {
      boolean isAdmitted =
          record.result().mayHaveEffect()
              ? queuedBytes + line.length <= MAX_QUEUED_BYTES
              : queuedBytes + line.length <= MAX_QUEUED_BYTES / 2 && tryAcquire(line.length, now);
      if (isAdmitted) {
        queue.add(line);
        queuedBytes += line.length;
        notifyAll();
      } else {
        droppedCount++;
        unreportedCount++;
      }
    }
  }

  /// Takes `bytes` from the token bucket of the records without effect, if it holds that many.
  @GuardedBy("this")
  private boolean tryAcquire(int bytes, Instant now) {
    long elapsedMillis = Math.max(0, now.toEpochMilli() - lastRefillMillis);
    lastRefillMillis = now.toEpochMilli();
    tokenBytes = Math.min(BURST_BYTES, tokenBytes + elapsedMillis * REFILL_BYTES_PER_MILLI);
    if (tokenBytes < bytes) {
      return false;
    }
    tokenBytes -= bytes;
    return true;
  }

  /// Registers a write whose outcome is not known yet, so that it is recorded even if the member
  /// stops first.
  ///
  /// @param fallback the record to append if the log is closed before the outcome is known
  public PendingRecord expect(AuditRecord fallback) {
    PendingRecord pending = new PendingRecord(fallback);
    pendingRecords.add(pending);
    return pending;
  }

  /// A record that awaits the outcome of a write.
  public final class PendingRecord {
    private final AuditRecord fallback;

    private PendingRecord(AuditRecord fallback) {
      this.fallback = fallback;
    }

    /// Appends the record, unless that has already happened.
    public void complete(Result result) {
      if (pendingRecords.remove(this)) {
        append(
            new AuditRecord(
                fallback.method(),
                fallback.principal(),
                fallback.address(),
                fallback.request(),
                fallback.details(),
                result));
      }
    }
  }

  /// Returns the number of records that were dropped since the log was opened.
  public synchronized long droppedCount() {
    return droppedCount;
  }

  private void writeUntilClosed(AuditFile file) {
    try (file) {
      for (List<byte[]> lines = take(); !lines.isEmpty(); lines = take()) {
        write(concatenate(lines), file);
      }
    } catch (InterruptedException e) {
      log.atError().log("timed out writing audit log; its last records are lost");
    } catch (IOException e) {
      log.atError().addKeyValue("error", ErrorMessages.of(e)).log("failed to close audit log");
    }
  }

  /// Waits for the next lines. Returns an empty list once the log is closed and drained.
  private synchronized List<byte[]> take() throws InterruptedException {
    while (queue.isEmpty() && !isClosed) {
      wait(GAP_REPORT_INTERVAL.toMillis());
      if (unreportedCount > 0) {
        break;
      }
    }
    List<byte[]> lines = queue;
    if (unreportedCount > 0) {
      lines.add(AuditEncoder.encodeDropped(clock.instant(), unreportedCount));
    }
    queue = new ArrayList<>();
    queuedBytes = 0;
    unreportedCount = 0;
    return lines;
  }

  private static ByteBuffer concatenate(List<byte[]> lines) {
    ByteBuffer batch = ByteBuffer.allocate(lines.stream().mapToInt(line -> line.length).sum());
    lines.forEach(batch::put);
    lines.clear();
    return batch.flip();
  }

  private static void write(ByteBuffer batch, AuditFile file) throws InterruptedException {
    boolean hasFailed = false;
    while (batch.hasRemaining()) {
      try {
        file.append(batch);
      } catch (IOException e) {
        if (!hasFailed && !Thread.currentThread().isInterrupted()) {
          log.atError().addKeyValue("error", ErrorMessages.of(e)).log("failed to write audit log");
        }
        hasFailed = true;
        Thread.sleep(RETRY_INTERVAL);
      }
    }
    if (hasFailed) {
      log.atInfo().log("resumed writing audit log");
    }
  }

  /// Writes the remaining records, but gives up if that takes more than a second.
  @Override
  public void close() {
    pendingRecords.forEach(pending -> pending.complete(pending.fallback.result()));
    synchronized (this) {
      isClosed = true;
      notifyAll();
    }
    try {
      if (!writer.join(CLOSE_TIMEOUT)) {
        // An interrupt waits for the write to return, which it never does on a hung file system.
        Threads.start("audit-interrupter", writer::interrupt);
        writer.join(CLOSE_TIMEOUT.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
