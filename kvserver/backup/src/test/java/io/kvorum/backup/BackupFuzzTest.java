package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.common.FileOperations;
import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// Verifies and restores the input as a backup, without the digest check, which would reject every
/// mutation.
class BackupFuzzTest implements FuzzTarget {
  /// Creating a store is slow, so only one in this many inputs is restored.
  private static final int RESTORE_PERIOD = 32;

  private final Path directory = Files.createTempDirectory("backup-fuzz-");
  private final Path file = directory.resolve("backup");

  BackupFuzzTest() throws IOException {}

  @Override
  public List<byte[]> seeds() {
    TestBackup backup =
        new TestBackup(1024)
            .compacted(3)
            .put("meta", "storageVersion", "3.7.0".getBytes(StandardCharsets.US_ASCII));
    backup.put("lease", "\0\0\0\0\0\0\0\7", new byte[] {0x08, 7, 0x10, 60});
    backup.put("authUsers", "u", new byte[] {0x0a, 1, 'u', 0x1a, 1, 'r'});
    backup.put("authRoles", "r", new byte[] {0x0a, 1, 'r', 0x12, 3, 0x12, 1, 'k'});
    for (int main = 2; main <= 30; main++) {
      backup.putNewKey(main, "key-" + main, "v".repeat(main == 15 ? 1500 : main));
    }
    backup.change(
        31, 0, true, KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("key-2")).build());
    return List.of(backup.database(), new TestBackup(1024).putNewKey(2, "a", "1").bytes());
  }

  @Override
  public void fuzz(byte[] input) throws IOException {
    Files.write(file, input);
    try {
      var _ = BackupVerifier.verify(file, DigestPolicy.IGNORED);
      try (BackupFile backup = BackupFile.open(file, DigestPolicy.IGNORED)) {
        var revisions =
            new StoreRestorer.Revisions(backup.compactedRevision(), backup.latestRevision());
        if (Arrays.hashCode(input) % RESTORE_PERIOD == 0) {
          restore(backup, revisions);
        }
      }
    } catch (CorruptBackupException _) {
      // rejected
    }
  }

  private void restore(BackupFile backup, StoreRestorer.Revisions revisions) throws IOException {
    Path store = directory.resolve("db");
    try {
      StoreRestorer.create(store, StoreOptions.defaults(), backup, revisions, 1, _ -> {}, _ -> {})
          .close();
    } finally {
      FileOperations.deleteTree(store);
    }
  }

  @Override
  public void close() {
    try {
      FileOperations.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
