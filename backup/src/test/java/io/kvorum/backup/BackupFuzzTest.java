package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.fuzz.FuzzTarget;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Verifies the input as a backup, without the digest check, which would reject every mutation.
class BackupFuzzTest implements FuzzTarget {
  private final Path file;

  BackupFuzzTest() throws IOException {
    file = Files.createTempFile("backup-fuzz-", ".db");
  }

  @Override
  public List<byte[]> seeds() {
    TestBackup backup =
        new TestBackup(1024)
            .compacted(3)
            .put("meta", "storageVersion", "3.7.0".getBytes(StandardCharsets.US_ASCII));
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
        var _ = backup.latestRevision();
      }
    } catch (CorruptBackupException _) {
      // rejected
    }
  }

  @Override
  public void close() {
    try {
      Files.delete(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
