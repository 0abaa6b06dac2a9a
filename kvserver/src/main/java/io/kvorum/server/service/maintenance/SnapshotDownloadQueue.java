package io.kvorum.server.service.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashSet;
import java.util.Set;

/// Runs two downloads at a time, in the order of their arrival. Each holds a thread, a checkpoint,
/// and a megabyte of chunks for as long as its client takes to read it. One that waits holds only
/// its call. Thread-safe.
final class SnapshotDownloadQueue {
  private static final int MAX_RUNNING = 2;

  /// The first [#MAX_RUNNING] are running.
  @GuardedBy("this")
  private final Set<SnapshotDownload> downloads = new LinkedHashSet<>();

  /// Returns whether the download has started at once.
  synchronized boolean add(SnapshotDownload download) {
    downloads.add(download);
    startFirst();
    return downloads.size() <= MAX_RUNNING;
  }

  synchronized void remove(SnapshotDownload download) {
    downloads.remove(download);
    startFirst();
  }

  @GuardedBy("this")
  private void startFirst() {
    downloads.stream().limit(MAX_RUNNING).forEach(SnapshotDownload::start);
  }
}
