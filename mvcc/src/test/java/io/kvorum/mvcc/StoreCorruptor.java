package io.kvorum.mvcc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteOptions;

/// Corrupts a stopped member's database as a faulty disk or a bug would: the data is wrong but all
/// checksums are valid.
public final class StoreCorruptor {
  private StoreCorruptor() {}

  /// Replaces `original` with `replacement`, which has the same length, in every row value.
  ///
  /// @return the number of rows changed
  public static int replace(Path database, String original, String replacement) {
    return replace(database, family -> true, original, replacement);
  }

  /// Like [#replace], but only in one column family, such as `latest` or `history`.
  public static int replaceIn(String family, Path database, String original, String replacement) {
    return replace(database, family::equals, original, replacement);
  }

  private static int replace(
      Path database, Predicate<String> isSelected, String original, String replacement) {
    RocksDB.loadLibrary();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    int changed = 0;
    try (DBOptions options = new DBOptions();
        WriteOptions noWal = new WriteOptions().setDisableWAL(true);
        FlushOptions flush = new FlushOptions().setWaitForFlush(true);
        RocksDB db = RocksDB.open(options, database.toString(), families(database), handles)) {
      for (ColumnFamilyHandle family : handles) {
        if (isSelected.test(new String(family.getName(), UTF_8))) {
          changed += replace(db, family, noWal, original, replacement);
        }
      }
      db.flush(flush, handles);
      handles.forEach(ColumnFamilyHandle::close);
    } catch (RocksDBException e) {
      throw new IllegalStateException("cannot modify " + database, e);
    }
    return changed;
  }

  private static List<ColumnFamilyDescriptor> families(Path database) throws RocksDBException {
    try (Options options = new Options()) {
      return RocksDB.listColumnFamilies(options, database.toString()).stream()
          .map(ColumnFamilyDescriptor::new)
          .toList();
    }
  }

  private static int replace(
      RocksDB db,
      ColumnFamilyHandle family,
      WriteOptions options,
      String original,
      String replacement)
      throws RocksDBException {
    int changed = 0;
    try (RocksIterator rows = db.newIterator(family)) {
      for (rows.seekToFirst(); rows.isValid(); rows.next()) {
        int at = indexOf(rows.value(), original.getBytes(UTF_8));
        if (at >= 0) {
          byte[] value = rows.value();
          System.arraycopy(replacement.getBytes(UTF_8), 0, value, at, original.length());
          db.put(family, options, rows.key(), value);
          changed++;
        }
      }
    }
    return changed;
  }

  private static int indexOf(byte[] bytes, byte[] part) {
    return new String(bytes, ISO_8859_1).indexOf(new String(part, ISO_8859_1)); // compares bytes
  }
}
