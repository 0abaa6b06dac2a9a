package io.kvorum.e2e.badinput;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.Values;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// Starts members on unusable data directories. The member must print a one-line reason, exit with
/// status 1, and modify nothing. Once the problem is fixed, all data must be intact.
///
/// Permission bits do not apply to root, so these tests make a path unreadable by replacing a file
/// with a directory or vice versa.
@Tag("full")
class BadDataDirectoryIT {
  private static final int KEYS = 20;

  @TempDir private Path directory;

  @Test
  void dataDirectory_inUse_isRejectedAndUnchanged() throws Exception {
    try (ServerProcess first = ServerProcess.kvorum(directory);
        TestClient client = TestClient.of(first)) {
      long _ = client.put("before", "1");

      String log = startExpectingFailure();

      assertThat(log)
          .startsWith("server exited with status 1:")
          .contains("data directory is in use by another process: cannot lock")
          .contains("member/LOCK");
      long _ = client.put("after", "2");
      assertThat(client.get("before").getCount()).isEqualTo(1);
      first.kill();
    }
    try (ServerProcess next = ServerProcess.kvorum(directory);
        TestClient client = TestClient.of(next)) {
      assertThat(client.get("before").getCount()).isEqualTo(1);
      assertThat(client.get("after").getCount()).isEqualTo(1);
    }
  }

  @Test
  void files_ofWrongTypeOrNewerFormat_areRejectedAndUnchanged() throws Exception {
    long revision = bootstrap();
    Path data = directory.resolve("default.etcd");
    Path member = data.resolve("member");
    Path segment = firstFile(member.resolve("wal"), ".segment");
    Path blob = firstFile(member.resolve("db"), ".blob");

    for (Fault fault :
        List.of(
            newFault(data, Fault::replaceWithFile, "is not a directory"),
            newFault(member, Fault::replaceWithFile, "cannot use data directory"),
            newFault(member.resolve("identity"), Fault::replaceWithFile, "is corrupt"),
            newFault(member.resolve("identity"), Fault::leaveMissing, "no identity file"),
            newFault(
                member.resolve("identity"),
                BadDataDirectoryIT::newerIdentity,
                "data directory has format 4, this version reads format 3"),
            newFault(
                member.resolve("wal"), Fault::replaceWithFile, "member/wal is not a directory"),
            newFault(member.resolve("wal"), Fault::leaveMissing, "data directory is incomplete"),
            newFault(segment, Fault::replaceWithDirectory, "cannot use data directory"),
            newFault(segment, Fault::replaceWithFile, "log is corrupt"),
            newFault(
                segment,
                BadDataDirectoryIT::newerSegment,
                "has format 3, this version reads format 2"),
            newFault(blob, Fault::leaveMissing, blob.getFileName() + " is missing"),
            newFault(member.resolve("db"), Fault::replaceWithFile, "member/db is not a directory"),
            newFault(member.resolve("db").resolve("CURRENT"), Fault::replaceWithFile, "CURRENT"))) {
      fault.inject();
      assertThat(startExpectingFailure())
          .as(fault.toString())
          .startsWith("server exited with status 1:")
          .contains(fault.expectedError())
          .doesNotContain("Exception in thread");
      fault.revert();
      Files.delete(directory.resolve("server.log"));
    }

    verify(revision);
  }

  @Test
  void database_ofNewerFormat_isRejectedAndUnchanged() throws Exception {
    long revision = bootstrap();
    Path database = directory.resolve("default.etcd").resolve("member").resolve("db");

    byte[] state = replaceMetaRecord(database, "state", record -> record.put(0, (byte) 4));
    assertThat(startExpectingFailure())
        .startsWith("server exited with status 1:")
        .contains("has format 4, this version reads format 3");
    Files.delete(directory.resolve("server.log"));
    byte[] _ = replaceMetaRecord(database, "state", record -> record.put(0, state));
    byte[] members = replaceMetaRecord(database, "membership", record -> record.put(1, (byte) 2));
    assertThat(startExpectingFailure())
        .startsWith("server exited with status 1:")
        .contains("stored membership has format 2, but this build supports 1");
    byte[] _ = replaceMetaRecord(database, "membership", record -> record.put(0, members));

    verify(revision);
  }

  @Test
  void logDirectory_isRegularFile_isRejected() throws Exception {
    Path file = Files.writeString(directory.resolve("not-a-folder"), "text");

    assertThat(startExpectingFailure("--wal-dir=" + file))
        .startsWith("server exited with status 1:")
        .contains("not-a-folder is not a directory");
    assertThat(file).hasContent("text");
  }

  /// Replaces a file or directory with something invalid.
  ///
  /// @param backup where the original is moved in the meantime
  /// @param expectedError a substring of the expected error message
  private record Fault(Path path, Path backup, Injector injector, String expectedError) {
    private interface Injector {
      /// Creates `bad` in place of `good`, which has been moved away.
      void createInvalid(Path bad, Path good) throws IOException;
    }

    void inject() throws IOException {
      Files.move(path, backup);
      injector.createInvalid(path, backup);
    }

    void revert() throws IOException {
      Files.deleteIfExists(path);
      Files.move(backup, path);
    }

    static void replaceWithFile(Path bad, Path good) throws IOException {
      Files.writeString(bad, "neither this nor that");
    }

    static void replaceWithDirectory(Path bad, Path good) throws IOException {
      Files.createDirectory(bad);
    }

    static void leaveMissing(Path bad, Path good) {}

    @Override
    public String toString() {
      return path.getFileName() + " that is refused with: " + expectedError;
    }
  }

  private Fault newFault(Path path, Fault.Injector injector, String text) {
    return new Fault(path, directory.resolve("aside"), injector, text);
  }

  private static void newerIdentity(Path bad, Path good) throws IOException {
    Files.writeString(bad, Files.readString(good).replace("format=3", "format=4"), UTF_8);
  }

  private static void newerSegment(Path bad, Path good) throws IOException {
    Files.copy(good, bad);
    try (RandomAccessFile segment = new RandomAccessFile(bad.toFile(), "rw")) {
      segment.seek(8);
      segment.writeInt(3);
    }
  }

  private static Path firstFile(Path parent, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(parent)) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().findFirst().get();
    }
  }

  /// Overwrites one record in the `meta` column family and returns its previous value.
  private static byte[] replaceMetaRecord(
      Path database, String key, java.util.function.Consumer<ByteBuffer> change)
      throws RocksDBException {
    RocksDB.loadLibrary();
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    int meta = 0;
    try (Options options = new Options()) {
      for (byte[] name : RocksDB.listColumnFamilies(options, database.toString())) {
        if (new String(name, UTF_8).equals("meta")) {
          meta = families.size();
        }
        families.add(new ColumnFamilyDescriptor(name));
      }
    }
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (DBOptions options = new DBOptions();
        FlushOptions flush = new FlushOptions();
        RocksDB db = RocksDB.open(options, database.toString(), families, handles)) {
      byte[] before = db.get(handles.get(meta), key.getBytes(UTF_8));
      byte[] after = before.clone();
      change.accept(ByteBuffer.wrap(after));
      db.put(handles.get(meta), key.getBytes(UTF_8), after);
      db.flush(flush, handles);
      handles.forEach(ColumnFamilyHandle::close);
      return before;
    }
  }

  /// Creates a data directory with some keys and returns its current revision.
  private long bootstrap() throws IOException {
    try (ServerProcess server = ServerProcess.kvorum(directory);
        TestClient client = TestClient.of(server)) {
      long revision = 0;
      for (int i = 0; i < KEYS; i++) {
        revision = client.put("key/" + i, value(i));
      }
      int _ = server.terminate();
      Files.delete(server.logFile());
      return revision;
    }
  }

  /// Returns a value that is large enough for a blob file if `i` is odd.
  private static String value(int i) {
    return "value " + i + "-".repeat(i % 2 * Values.MIN_BLOB_BYTES);
  }

  private void verify(long revision) throws IOException {
    try (ServerProcess server = ServerProcess.kvorum(directory);
        TestClient client = TestClient.of(server)) {
      for (int i = 0; i < KEYS; i++) {
        assertThat(client.get("key/" + i).getKvs(0).getValue().toStringUtf8()).isEqualTo(value(i));
      }
      assertThat(client.put("one more", "write")).isEqualTo(revision + 1);
    }
  }

  /// Starts a server that is expected to fail, and returns its exit status and output.
  private String startExpectingFailure(String... flags) {
    IOException rejection =
        catchThrowableOfType(
            IOException.class,
            () -> {
              try (ServerProcess server = ServerProcess.kvorum(directory, flags)) {
                assertThat(server.isAlive()).as("server should have exited").isFalse();
              }
            });
    assertThat(rejection).as("startup failure").isNotNull();
    return String.valueOf(rejection.getMessage());
  }
}
