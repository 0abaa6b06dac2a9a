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

/// The native options of the database, and the order in which they must be closed.
///
/// One cache contains blocks, indexes and filters, and its budget also covers the memtables. So
/// there is a single limit for native memory.
final class DbFiles implements AutoCloseable {
  private static final int BLOOM_BITS_PER_KEY = 10;
  private static final long MAX_MEMTABLE_BYTES = 64L << 20;
  private static final double MEMTABLE_BLOOM_SHARE = 0.02;
  // A memtable allocates memory in blocks of this size. RocksDB's default is so large that the
  // first rows of all families together would use up a small budget, and then every write would
  // cause a flush.
  private static final long LARGE_ARENA_BLOCK_BYTES = 256 << 10;
  private static final long SMALL_ARENA_BLOCK_BYTES = 16 << 10;
  private static final long BLOCK_BYTES = 16 << 10;
  private static final String REWRITE_DELAY = "bottommost_file_compaction_delay";
  private static final int LEVELS = 7;
  private static final int BACKGROUND_JOBS = 2;
  private static final int KEPT_INFO_LOGS = 2;
  private static final long MAX_INFO_LOG_BYTES = 1 << 20;
  private static final long DELETED_BYTES_PER_SECOND = 128L << 20;

  // With a chunk size, RocksDB would truncate a file step by step before it deletes it.
  private static final long WHOLE_FILES = 0;
  // How much may wait for deletion, as a share of all files, before a file is deleted at once. The
  // limit is high because a compaction can leave almost everything to be deleted.
  private static final double MAX_WAITING_SHARE = 1;

  private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();
  private final NativeMemory memory;
  private final BloomFilter bloom;
  private final DBOptions options;
  private final Map<Family, ColumnFamilyOptions> optionsOf = new EnumMap<>(Family.class);
  private final List<ColumnFamilyDescriptor> families = new ArrayList<>();
  private final long memtableBytes;

  /// @param memory used by these options from here on, and released with them
  DbFiles(NativeMemory memory) {
    this.memory = memory;
    this.memtableBytes = Math.min(MAX_MEMTABLE_BYTES, memory.memtableBytes());
    this.bloom = own(new BloomFilter(BLOOM_BITS_PER_KEY, false));
    this.options = own(new DBOptions());
    options
        .setCreateIfMissing(true)
        .setCreateMissingColumnFamilies(true)
        .setAtomicFlush(true)
        // The store flushes before it closes, and after a failure nothing may be written any more.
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

  /// Deletes files slowly, because fast deletion delays the syncs of the Raft log (decision 18).
  /// Files that still wait when the database is closed are deleted after the next start.
  private static SstFileManager slowDeletion() {
    try {
      return new SstFileManager(
          Env.getDefault(), null, DELETED_BYTES_PER_SECOND, MAX_WAITING_SHARE, WHOLE_FILES);
    } catch (RocksDBException e) {
      throw StorageFailure.of("open", e);
    }
  }

  /// Keys in random order, which are looked up one by one and are often absent.
  private ColumnFamilyOptions userKeys() {
    return common(table().setFilterPolicy(bloom))
        .setArenaBlockSize(LARGE_ARENA_BLOCK_BYTES)
        .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_SHARE)
        .setMemtableWholeKeyFiltering(true);
  }

  /// Families with few rows. Their memtables must not take memory from families with many rows.
  private ColumnFamilyOptions small() {
    return common(table().setFilterPolicy(bloom)).setArenaBlockSize(SMALL_ARENA_BLOCK_BYTES);
  }

  /// Keys that are written in order and never rewritten. Rows that are looked up exist, so a filter
  /// would not help.
  private ColumnFamilyOptions sequential() {
    ColumnFamilyOptions neverRewritten =
        ColumnFamilyOptions.getColumnFamilyOptionsFromProps(neverRewriteBottom());
    Invariant.check(neverRewritten != null, "RocksDB does not know %s", REWRITE_DELAY);
    return common(neverRewritten, table()).setArenaBlockSize(LARGE_ARENA_BLOCK_BYTES);
  }

  /// Prevents RocksDB from rewriting files of the last level. By default it rewrites a file that
  /// was moved there unchanged as soon as an old state is released, which happens with every batch
  /// here. All history would be written twice, and a file that is being rewritten cannot be
  /// dropped. RocksDB's Java interface has no setter for this option.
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

  /// The options for a file that is written outside of the database, and then becomes a part of it.
  /// The caller closes them.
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

  /// The default family, which stays empty, followed by every [Family] in order.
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
