package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.LogTerms;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogStore;
import io.kvorum.raft.log.RecoveredLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;

/// An in-memory log whose syncs the test can block, release or fail.
final class InMemoryLog implements LogStore {
  private final EntryId base;
  private final List<Entry> entries = new ArrayList<>();
  private final List<List<Persist>> syncs = new ArrayList<>();
  private final Semaphore syncsStarted = new Semaphore(0);
  private final Semaphore permits = new Semaphore(0);
  private volatile boolean isBlocked;
  private volatile boolean isFailing;
  private HardState hardState;
  private Optional<SnapshotMetadata> marker = Optional.empty();
  private long compactedIndex;
  private long sealedIndex;
  private boolean isClosed;
  private int entriesRead;

  InMemoryLog(HardState hardState, EntryId base) {
    this.hardState = hardState;
    this.base = base;
  }

  /// From now on every sync waits for a [#releaseSync].
  void blockSyncs() {
    isBlocked = true;
  }

  /// Waits until a sync has begun.
  void awaitSync() throws InterruptedException {
    syncsStarted.acquire();
  }

  void releaseSync() {
    permits.release();
  }

  void releaseAllSyncs() {
    isBlocked = false;
    permits.release(1_000_000);
  }

  void failSyncs() {
    isFailing = true;
  }

  @Override
  public void append(List<Persist> commands) throws IOException {
    syncsStarted.release();
    if (isBlocked) {
      permits.acquireUninterruptibly();
    }
    if (isFailing) {
      throw new IOException("disk is gone");
    }
    synchronized (this) {
      syncs.add(List.copyOf(commands));
      commands.forEach(this::apply);
    }
  }

  private void apply(Persist command) {
    hardState = command.hardState().orElse(hardState);
    marker = command.snapshot().or(() -> marker);
    if (!command.entries().isEmpty()) {
      long first = command.entries().getFirst().index();
      entries.removeIf(entry -> entry.index() >= first);
      entries.addAll(command.entries());
    }
  }

  synchronized List<List<Persist>> syncs() {
    return List.copyOf(syncs);
  }

  synchronized List<Entry> entries() {
    return List.copyOf(entries);
  }

  synchronized Optional<SnapshotMetadata> marker() {
    return marker;
  }

  synchronized long compactedIndex() {
    return compactedIndex;
  }

  synchronized boolean isClosed() {
    return isClosed;
  }

  synchronized RecoveredLog recovered() {
    LogTerms terms = new LogTerms(base, List.of());
    entries.forEach(entry -> terms.append(entry.id()));
    EntryId last = entries.isEmpty() ? base : entries.getLast().id();
    return new RecoveredLog(hardState, marker, base, last, terms.termStarts(), 1, false);
  }

  @Override
  public synchronized List<Entry> read(long fromIndex, long toIndexExclusive, long maxBytes) {
    List<Entry> read = new ArrayList<>();
    long bytes = 0;
    for (Entry entry : entries) {
      if (entry.index() >= fromIndex && entry.index() < toIndexExclusive) {
        bytes += entry.payloadBytes();
        if (bytes > maxBytes && !read.isEmpty()) {
          break;
        }
        read.add(entry);
      }
    }
    entriesRead += read.size();
    return read;
  }

  synchronized int entriesRead() {
    return entriesRead;
  }

  @Override
  public synchronized void dropPrefix(long index) {
    compactedIndex = index;
  }

  @Override
  public synchronized OptionalLong seal() {
    sealedIndex = recovered().lastIndex();
    return OptionalLong.of(sealedIndex);
  }

  @Override
  public synchronized boolean hasDeletedSealed() {
    return compactedIndex >= sealedIndex;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
  }
}
