package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import io.kvorum.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;

/// Builds and owns the native RocksDB option objects, and closes them in the correct order.
///
/// Data, index and filter blocks share one block cache, and memtables are charged to it, so a
/// single limit bounds native memory.
final class DbFiles implements AutoCloseable {
  private static final int BLOOM_BITS_PER_KEY = 10;
  private static final long MAX_MEMTABLE_BYTES = 64L << 20;
  private static final double MEMTABLE_BLOOM_SHARE = 0.02;
  // The memtable arena block size. With RocksDB's default, the first block of each column family
  // would exhaust a small budget, and every write would trigger a flush.
  private static final long LARGE_ARENA_BLOCK_BYTES = 256 << 10;
  private static final long SMALL_ARENA_BLOCK_BYTES = 16 << 10;
  private static final long BLOCK_BYTES = 16 << 10;
  private static final String REWRITE_DELAY = "bottommost_file_compaction_delay";
  private static final int LEVELS = 7;
  private static final int BACKGROUND_JOBS = 2;
  private static final int KEPT_INFO_LOGS = 2;
  private static final long MAX_INFO_LOG_BYTES = 1 << 20;
  private static final long DELETED_BYTES_PER_SECOND = 128L << 20;

  // Disables RocksDB's incremental truncation of files before deletion.
  private static final long WHOLE_FILES = 0;
  // The ratio of trash to database size above which files are deleted immediately. It is high
  // because a compaction can turn almost everything into trash.
  private static final double MAX_WAITING_SHARE = 1;

  private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();
  private final NativeMemory memory;
  private final BloomFilter bloom;
  private final DBOptions options;
  private final Map<Family, ColumnFamilyOptions> optionsOf = new EnumMap<>(Family.class);
  private final List<ColumnFamilyDescriptor> families = new ArrayList<>();
  private final long memtableBytes;

  /// @param memory takes over the caller's reference, which is released on close
  DbFiles(NativeMemory memory) {
    this.memory = memory;
    this.memtableBytes = Math.min(MAX_MEMTABLE_BYTES, memory.memtableBytes());
    this.bloom = own(new BloomFilter(BLOOM_BITS_PER_KEY, false));
    this.options = own(new DBOptions());
    options
        .setCreateIfMissing(true)
        .setCreateMissingColumnFamilies(true)
        .setAtomicFlush(true)
        // The store flushes explicitly before closing, and must not write after a failure.
        .setAvoidFlushDuringShutdown(true)
        .setAllowConcurrentMemtableWrite(false)
        .setMaxBackgroundJobs(BACKGROUND_JOBS)
        .setMaxOpenFiles(-1)
        .setWriteBufferManager(memory.memtables())
        .setSstFileManager(own(slowDeletion()))
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setKeepLogFileNum(KEPT_INFO_LOGS)
        .setMaxLogFileSize(MAX_INFO_LOG_BYTES);
    families.add(
        new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, own(new ColumnFamilyOptions())));
    for (Family family : Family.values()) {
      ColumnFamilyOptions own =
          switch (family) {
            case LATEST, DELETED -> userKeys();
            case HISTORY -> sequential();
            case META, LEASE, COUNT, AUTH -> small();
          };
      optionsOf.put(family, own);
      families.add(new ColumnFamilyDescriptor(KeyLayout.metaKey(family.columnFamily()), own));
    }
  }

  private <T extends AbstractNativeReference> T own(T reference) {
    owned.push(reference);
    return reference;
  }

  /// Rate-limits file deletion, which would otherwise delay Raft log fsyncs (decision 18). Trash
  /// left at shutdown is deleted after the next start.
  private static SstFileManager slowDeletion() {
    try {
      return new SstFileManager(
          Env.getDefault(), null, DELETED_BYTES_PER_SECOND, MAX_WAITING_SHARE, WHOLE_FILES);
    } catch (RocksDBException e) {
      throw StorageFailure.of("open", e);
    }
  }

  /// Options for randomly ordered keys, with point lookups that often miss.
  private ColumnFamilyOptions userKeys() {
    return common(table().setFilterPolicy(bloom))
        .setArenaBlockSize(LARGE_ARENA_BLOCK_BYTES)
        .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_SHARE)
        .setMemtableWholeKeyFiltering(true);
  }

  /// Options for small column families, whose memtables must not take memory from the large ones.
  private ColumnFamilyOptions small() {
    return common(table().setFilterPolicy(bloom)).setArenaBlockSize(SMALL_ARENA_BLOCK_BYTES);
  }

  /// Options for append-only keys. Lookups always hit, so a Bloom filter would not help.
  private ColumnFamilyOptions sequential() {
    ColumnFamilyOptions neverRewritten =
        ColumnFamilyOptions.getColumnFamilyOptionsFromProps(neverRewriteBottom());
    Invariant.check(neverRewritten != null, "unknown RocksDB option %s", REWRITE_DELAY);
    return common(neverRewritten, table()).setArenaBlockSize(LARGE_ARENA_BLOCK_BYTES);
  }

  /// Disables bottommost file compaction. By default, RocksDB rewrites a trivially moved file as
  /// soon as an old snapshot is released, which here happens on every batch. All history would be
  /// written twice, and a file cannot be dropped while it is being compacted. RocksJava has no
  /// setter for this option.
  private static Properties neverRewriteBottom() {
    Properties properties = new Properties();
    properties.setProperty(REWRITE_DELAY, Integer.toString(Integer.MAX_VALUE));
    return properties;
  }

  private BlockBasedTableConfig table() {
    return new BlockBasedTableConfig()
        .setBlockCache(memory.cache())
        .setBlockSize(BLOCK_BYTES)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinL0FilterAndIndexBlocksInCache(true);
  }

  private ColumnFamilyOptions common(BlockBasedTableConfig table) {
    return common(new ColumnFamilyOptions(), table);
  }

  private ColumnFamilyOptions common(ColumnFamilyOptions options, BlockBasedTableConfig table) {
    List<CompressionType> perLevel = new ArrayList<>();
    for (int level = 0; level < LEVELS; level++) {
      perLevel.add(level < 2 ? CompressionType.NO_COMPRESSION : CompressionType.LZ4_COMPRESSION);
    }
    return own(options)
        .setTableFormatConfig(table)
        .setWriteBufferSize(memtableBytes)
        .setNumLevels(LEVELS)
        .setCompressionPerLevel(perLevel);
  }

  /// Returns the options for writing an external SST file for ingestion. The caller must close
  /// them.
  Options ofNewFile(Family family) {
    return new Options(options, requireNonNull(optionsOf.get(family)))
        .setBottommostCompressionType(CompressionType.NO_COMPRESSION);
  }

  long cachedBytes() {
    return memory.cache().getUsage();
  }

  NativeMemory memory() {
    return memory;
  }

  DBOptions options() {
    return options;
  }

  /// Returns the descriptors of the unused default column family and then of each [Family], in
  /// order.
  List<ColumnFamilyDescriptor> families() {
    return families;
  }

  /// Must be called after the database has been closed.
  @Override
  public void close() {
    while (!owned.isEmpty()) {
      owned.pop().close();
    }
    memory.release();
  }
}
