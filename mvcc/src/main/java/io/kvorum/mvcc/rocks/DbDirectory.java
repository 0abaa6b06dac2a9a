package io.kvorum.mvcc.rocks;

import io.kvorum.common.ErrorMessages;
import io.kvorum.mvcc.rocks.StoreOpenException.Reason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// Checks a database directory for missing files and foreign formats before it is used, and
/// translates failures to [StoreOpenException].
final class DbDirectory {
  /// The file that marks a directory as a RocksDB database.
  private static final String CURRENT = "CURRENT";

  private DbDirectory() {}

  static boolean containsDatabase(Path directory) {
    return Files.exists(directory.resolve(CURRENT));
  }

  /// Rejects a directory that has SST files but no `CURRENT` file. RocksDB would create an empty
  /// database and delete them.
  static void checkNoOrphanedSstFiles(Path directory) throws IOException {
    if (containsDatabase(directory)) {
      return;
    }
    try (DirectoryStream<Path> tables = Files.newDirectoryStream(directory, "*.sst")) {
      if (tables.iterator().hasNext()) {
        throw missingFile(directory, directory.resolve(CURRENT));
      }
    }
  }

  /// Rejects a database that lacks a blob file. RocksDB would notice only when it reads from it.
  static void checkBlobFilesExist(RocksDB db, Path directory) throws RocksDBException {
    for (String name : db.getLiveFiles(/* flushMemtable= */ false).files) {
      Path file = directory.resolve(name.substring(1)); // strip the leading slash
      if (name.endsWith(".blob") && !Files.exists(file)) {
        throw missingFile(directory, file);
      }
    }
  }

  private static StoreOpenException missingFile(Path directory, Path file) {
    return new StoreOpenException(
        Reason.UNREADABLE,
        "cannot open " + directory,
        StorageException.corruption("%s is missing", file));
  }

  /// Rejects a database of another format. Opens it read-only, because a regular open rewrites the
  /// manifest and creates missing column families, after which the version that wrote the database
  /// could no longer read it.
  static void checkFormat(Path directory) throws RocksDBException {
    if (!containsDatabase(directory)) {
      return;
    }
    List<String> families;
    try (Options options = new Options();
        NativePath nativePath = NativePath.open(directory)) {
      families =
          RocksDB.listColumnFamilies(options, nativePath.path().toString()).stream()
              .map(name -> new String(name, StandardCharsets.UTF_8))
              .toList();
    }
    byte[] state = families.contains(ColumnFamily.META.dbName()) ? readState(directory) : null;
    if (state != null) {
      checkState(directory, state);
    }
    List<String> knownFamilies = new ArrayList<>();
    knownFamilies.add(new String(RocksDB.DEFAULT_COLUMN_FAMILY, StandardCharsets.UTF_8));
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      knownFamilies.add(columnFamily.dbName());
    }
    for (String family : families) {
      if (!knownFamilies.contains(family)) {
        throw new StoreOpenException(
            Reason.UNSUPPORTED_FORMAT, directory + " contains unknown column family " + family);
      }
    }
  }

  private static byte @Nullable [] readState(Path directory) throws RocksDBException {
    byte[] meta = ColumnFamily.META.dbName().getBytes(StandardCharsets.UTF_8);
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (DBOptions options = new DBOptions();
        ColumnFamilyOptions familyOptions = new ColumnFamilyOptions();
        NativePath nativePath = NativePath.open(directory);
        RocksDB db =
            RocksDB.openReadOnly(
                options,
                nativePath.path().toString(),
                List.of(
                    new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, familyOptions),
                    new ColumnFamilyDescriptor(meta, familyOptions)),
                handles)) {
      return db.get(handles.getLast(), KeyLayout.stateKey()); // closing `db` closes the handles
    }
  }

  private static void checkState(Path directory, byte[] state) {
    int format = state.length == 0 ? 0 : state[0] & 0xff;
    if (format != 0 && format != StateRecord.FORMAT_VERSION) {
      throw new StoreOpenException(
          Reason.UNSUPPORTED_FORMAT,
          "%s has format %d, this version reads format %d"
              .formatted(directory, format, StateRecord.FORMAT_VERSION));
    }
    try {
      StateRecord.parse(state);
    } catch (StorageException e) {
      throw new StoreOpenException(Reason.UNREADABLE, directory + " has a corrupt state record", e);
    }
  }

  static StoreOpenException toUnreadableException(Path directory, IOException e) {
    return new StoreOpenException(
        Reason.UNREADABLE, "cannot use " + directory + ": " + ErrorMessages.of(e), e);
  }

  static StoreOpenException toOpenException(Path directory, RocksDBException error) {
    RocksDBException e = DbAlias.removeFrom(error);
    String message = String.valueOf(e.getMessage());
    Reason reason = Reason.UNREADABLE;
    if (message.contains("/LOCK: ")) {
      reason = Reason.LOCKED;
    } else if (StorageException.kindOf(e) == StorageException.Kind.DISK_FULL) {
      reason = Reason.DISK_FULL;
    }
    return new StoreOpenException(reason, "cannot open " + directory + ": " + message, e);
  }
}
