package io.kvorum.mvcc.rocks;

import io.kvorum.common.Invariant;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ChecksumType;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;

/// Builds and owns the native RocksDB option objects, and closes them in the correct order.
///
/// Data, index and filter blocks share one block cache, and memtables are charged to it, so a
/// single limit bounds native memory.
final class RocksDbConfig implements AutoCloseable {
  /// A snapshot is a copy of the table files, so every released build must be able to read them.
  /// RocksDB's default changes with its releases. Raising this takes a feature level (decision 17).
  private static final int TABLE_FORMAT_VERSION = 7;

  private static final int BLOOM_BITS_PER_KEY = 10;
  private static final long MAX_MEMTABLE_BYTES = 64L << 20;
  private static final double MEMTABLE_BLOOM_RATIO = 0.02;
  // The memtable arena block size. With RocksDB's default, the first block of each column family
  // would exhaust a small budget, and every write would trigger a flush.
  private static final long LARGE_ARENA_BLOCK_BYTES = 256 << 10;
  private static final long SMALL_ARENA_BLOCK_BYTES = 16 << 10;
  private static final long BLOCK_BYTES = 16 << 10;
  private static final long BLOB_INDEX_BLOCK_BYTES = 4 << 10;
  // Blob pointers are so small that a file of the default size would have a filter of 3 MiB.
  private static final long BLOB_INDEX_FILE_BYTES = 4L << 20;
  private static final long BLOB_FILE_BYTES = 32L << 20;
  private static final String BOTTOMMOST_COMPACTION_DELAY = "bottommost_file_compaction_delay";
  private static final String UNCACHE_AGGRESSIVENESS = "uncache_aggressiveness";

  /// A scan has to step over RocksDB's own tombstones, and over the rows that they hide, until a
  /// compaction brings them together. So a file is compacted at once if half of a run of its rows
  /// are tombstones. A shorter run would rewrite files for a delay that nobody notices.
  private static final String COMPACT_ON_DELETION =
      "{id=CompactOnDeletionCollector;window_size=%d;deletion_trigger=%d}"
          .formatted(2 * StorageEngine.MANY_TOMBSTONES, StorageEngine.MANY_TOMBSTONES);

  private static final int LEVELS = 7;

  // RocksDB's defaults assume larger flushes. Here, a full level 0 is about as large as the level
  // that it is merged into, and a low fanout trades some space for fewer rewrites.
  private static final int LEVEL0_FILES = 6;
  private static final long BASE_LEVEL_BYTES = 64L << 20;
  private static final int LEVEL_FANOUT = 4;

  /// One flushes, and the others compact. More would only compete for the disk.
  private static final int BACKGROUND_JOBS =
      Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 2, 4);

  /// What a flush or compaction has on its way to the disk, and a sync of the log may wait for.
  private static final long BYTES_PER_SYNC = 1L << 20;

  static final long MANIFEST_ROLLOVER_BYTES = 4L << 20;
  private static final int MAX_INFO_LOGS = 2;
  private static final long MAX_INFO_LOG_BYTES = 1 << 20;
  private static final long DELETE_BYTES_PER_SECOND = 128L << 20;

  // Disables RocksDB's incremental truncation of files before deletion.
  private static final long MAX_DELETE_CHUNK_BYTES = 0;
  // The ratio of trash to database size above which files are deleted immediately. It is high
  // because a compaction can turn almost everything into trash.
  private static final double MAX_TRASH_RATIO = 1;

  private final Deque<AbstractNativeReference> resources = new ArrayDeque<>();
  private final List<NativePath> paths = new ArrayList<>();
  private final NativeMemory memory;
  private final BloomFilter bloomFilter;
  private final DBOptions options;
  private final List<ColumnFamilyDescriptor> families = new ArrayList<>();
  private final long memtableBytes;
  private final FlushGate flushGate;
  private final Optional<FlushListener> flushListener;

  /// @param memory the shared native memory; this object takes ownership of the caller's reference
  ///   and releases it on close
  RocksDbConfig(NativeMemory memory, boolean gatesFlushes) {
    this(memory, new FlushGate(), gatesFlushes);
  }

  /// Returns the options for another database, which shares this one's memory and gate.
  RocksDbConfig forSibling() {
    return new RocksDbConfig(memory.retain(), flushGate, flushListener.isPresent());
  }

  private RocksDbConfig(NativeMemory memory, FlushGate flushGate, boolean gatesFlushes) {
    this.memory = memory;
    this.flushGate = flushGate;
    this.flushListener =
        gatesFlushes ? Optional.of(register(new FlushListener(flushGate))) : Optional.empty();
    this.memtableBytes = Math.min(MAX_MEMTABLE_BYTES, memory.memtableBytes());
    this.bloomFilter = register(new BloomFilter(BLOOM_BITS_PER_KEY, false));
    this.options = register(boundedManifestOptions());
    options
        .setCreateIfMissing(true)
        .setCreateMissingColumnFamilies(true)
        .setAtomicFlush(true)
        // The store flushes explicitly before closing, and must not write after a failure.
        .setAvoidFlushDuringShutdown(true)
        .setAllowConcurrentMemtableWrite(false)
        .setMaxBackgroundJobs(BACKGROUND_JOBS)
        .setBytesPerSync(BYTES_PER_SYNC)
        .setStrictBytesPerSync(true)
        .setMaxOpenFiles(-1)
        .setWriteBufferManager(memory.writeBufferManager())
        .setSstFileManager(register(newSstFileManager()))
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setKeepLogFileNum(MAX_INFO_LOGS)
        .setMaxLogFileSize(MAX_INFO_LOG_BYTES);
    flushListener.ifPresent(listener -> options.setListeners(List.of(listener)));
    families.add(
        new ColumnFamilyDescriptor(
            RocksDB.DEFAULT_COLUMN_FAMILY, register(new ColumnFamilyOptions())));
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      ColumnFamilyOptions familyOptions =
          switch (columnFamily) {
            case LATEST, DELETED -> userKeyOptions();
            case HISTORY -> appendOnlyOptions();
            case VALUE -> blobOptions();
            case META, RETIRED, LEASE, COUNT, AUTH, STAGING -> smallFamilyOptions();
          };
      families.add(
          new ColumnFamilyDescriptor(KeyLayout.metaKey(columnFamily.dbName()), familyOptions));
    }
  }

  private <T extends AbstractNativeReference> T register(T reference) {
    resources.push(reference);
    return reference;
  }

  /// Rewrites the manifest once it has doubled. It logs the first and last key of every file ever
  /// written, up to 1 GiB by default, and each checkpoint and snapshot contains a copy.
  private static DBOptions boundedManifestOptions() {
    Properties properties = new Properties();
    properties.setProperty("max_manifest_space_amp_pct", "100");
    return DBOptions.getDBOptionsFromProps(properties)
        .setMaxManifestFileSize(MANIFEST_ROLLOVER_BYTES);
  }

  /// Rate-limits file deletion, which would otherwise delay Raft log fsyncs (decision 4). Trash
  /// left at shutdown is deleted after the next start.
  private static SstFileManager newSstFileManager() {
    try {
      return new SstFileManager(
          Env.getDefault(), null, DELETE_BYTES_PER_SECOND, MAX_TRASH_RATIO, MAX_DELETE_CHUNK_BYTES);
    } catch (RocksDBException e) {
      throw StorageException.of("open", e);
    }
  }

  /// Options for randomly ordered keys, with point lookups that often miss.
  private ColumnFamilyOptions userKeyOptions() {
    Properties properties = new Properties();
    properties.setProperty("table_properties_collectors", COMPACT_ON_DELETION);
    return commonOptions(properties, tableConfig().setFilterPolicy(bloomFilter))
        .setLevel0FileNumCompactionTrigger(LEVEL0_FILES)
        .setMaxBytesForLevelBase(BASE_LEVEL_BYTES)
        .setMaxBytesForLevelMultiplier(LEVEL_FANOUT)
        .setTargetFileSizeBase(BASE_LEVEL_BYTES / LEVEL_FANOUT)
        .setArenaBlockSize(LARGE_ARENA_BLOCK_BYTES)
        .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_RATIO)
        .setMemtableWholeKeyFiltering(true);
  }

  /// Options for small column families, whose memtables must not take memory from the large ones.
  private ColumnFamilyOptions smallFamilyOptions() {
    return commonOptions(tableConfig().setFilterPolicy(bloomFilter))
        .setArenaBlockSize(SMALL_ARENA_BLOCK_BYTES);
  }

  /// Options for append-only keys. Lookups always hit, so a Bloom filter would not help. All levels
  /// are uncompressed, because a file is rewritten rather than moved if the compression differs.
  private ColumnFamilyOptions appendOnlyOptions() {
    return commonOptions(noBottommostCompaction(), tableConfig())
        .setCompressionPerLevel(List.of(CompressionType.NO_COMPRESSION))
        .setArenaBlockSize(LARGE_ARENA_BLOCK_BYTES);
  }

  /// Options that move every nonempty value to a compressed blob file when it is flushed, so that
  /// compactions rewrite only keys and pointers. [BlobGarbageCollector] reclaims the space.
  private ColumnFamilyOptions blobOptions() {
    return commonOptions(
            tableConfig().setFilterPolicy(bloomFilter).setBlockSize(BLOB_INDEX_BLOCK_BYTES))
        .setArenaBlockSize(LARGE_ARENA_BLOCK_BYTES)
        .setTargetFileSizeBase(BLOB_INDEX_FILE_BYTES)
        .setEnableBlobFiles(true)
        .setMinBlobSize(1)
        .setBlobFileSize(BLOB_FILE_BYTES)
        .setBlobCompressionType(CompressionType.LZ4_COMPRESSION);
  }

  /// Disables bottommost file compaction. By default, RocksDB rewrites a trivially moved file as
  /// soon as an old snapshot is released, which here happens on every batch. All history would be
  /// written twice, and a file cannot be dropped while it is being compacted.
  private static Properties noBottommostCompaction() {
    Properties properties = new Properties();
    properties.setProperty(BOTTOMMOST_COMPACTION_DELAY, Integer.toString(Integer.MAX_VALUE));
    return properties;
  }

  private BlockBasedTableConfig tableConfig() {
    return new BlockBasedTableConfig()
        .setFormatVersion(TABLE_FORMAT_VERSION)
        .setChecksumType(ChecksumType.kXXH3)
        .setBlockCache(memory.cache())
        .setBlockSize(BLOCK_BYTES)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinL0FilterAndIndexBlocksInCache(true);
  }

  private ColumnFamilyOptions commonOptions(BlockBasedTableConfig table) {
    return commonOptions(new Properties(), table);
  }

  /// @param properties options for which RocksJava has no setter
  private ColumnFamilyOptions commonOptions(Properties properties, BlockBasedTableConfig table) {
    // Evicts the blocks of deleted files, which would otherwise fill the cache of a small database.
    properties.setProperty(UNCACHE_AGGRESSIVENESS, Integer.toString(Integer.MAX_VALUE));
    ColumnFamilyOptions options = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties);
    Invariant.check(options != null, "unknown RocksDB option in %s", properties);
    List<CompressionType> compressionPerLevel = new ArrayList<>();
    for (int level = 0; level < LEVELS; level++) {
      compressionPerLevel.add(
          level < 2 ? CompressionType.NO_COMPRESSION : CompressionType.LZ4_COMPRESSION);
    }
    return register(options)
        .setTableFormatConfig(table)
        .setWriteBufferSize(memtableBytes)
        .setNumLevels(LEVELS)
        .setCompressionPerLevel(compressionPerLevel);
  }

  /// Returns options for reading large values. RocksDB's portable build computes blob checksums in
  /// software, which would take a third of the time, and [ValueTable#get] verifies each value
  /// anyway.
  static ReadOptions newValueOptions() {
    return new ReadOptions().setVerifyChecksums(false);
  }

  long cachedBytes() {
    return memory.cache().getUsage();
  }

  FlushGate flushGate() {
    return flushGate;
  }

  void onOpened(RocksDB db) {
    flushListener.ifPresent(listener -> listener.onOpened(db));
  }

  DBOptions options() {
    return options;
  }

  /// Returns the descriptor for the unused default column family, followed by one for each
  /// [ColumnFamily], in order.
  List<ColumnFamilyDescriptor> families() {
    return families;
  }

  /// Returns the [NativePath] of `directory`, which is valid until this object is closed.
  Path pathTo(Path directory) throws RocksDBException {
    paths.add(NativePath.open(directory));
    return paths.getLast().path();
  }

  /// Must be called after the database has been closed.
  @Override
  public void close() {
    while (!resources.isEmpty()) {
      resources.pop().close();
    }
    memory.release();
    paths.forEach(NativePath::close);
  }
}
