package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.RocksDB;
import org.rocksdb.TableFileCreationBriefInfo;
import org.rocksdb.TableFileCreationReason;

/// Makes each of RocksDB's flushes pass a [FlushGate], including those that it starts by itself.
///
/// A flush has chosen its memtables before it creates their files, and commits only after that. It
/// holds no lock meanwhile, so writes continue until the other memtables are full too.
final class FlushListener extends AbstractEventListener {
  private final FlushGate gate;
  private volatile @Nullable RocksDB db;

  FlushListener(FlushGate gate) {
    super(EnabledEventCallback.ON_TABLE_FILE_CREATION_STARTED);
    this.gate = gate;
  }

  /// Must precede the first write.
  void onOpened(RocksDB opened) {
    db = opened;
  }

  /// A listener cannot fail a flush, but RocksDB discards one that ends during its shutdown.
  @Override
  public void onTableFileCreationStarted(TableFileCreationBriefInfo file) {
    RocksDB opened = db;
    if (opened != null && file.getReason() == TableFileCreationReason.FLUSH && !gate.await()) {
      opened.cancelAllBackgroundWork(/* wait= */ false);
    }
  }
}
