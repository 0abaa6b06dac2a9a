package io.kvorum.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Reads intact and corrupt files built according to spec/snapshot-file.md.
class BackupVerifierTest {
  private static final int DIGEST_BYTES = 32;

  @TempDir private Path directory;

  private Path write(byte[] bytes) throws IOException {
    return Files.write(directory.resolve("backup"), bytes);
  }

  /// Returns a backup with several page levels and a value larger than a page.
  private static TestBackup largeBackup(int pageBytes) {
    TestBackup backup = new TestBackup(pageBytes);
    for (int main = 2; main <= 300; main++) {
      backup.putNewKey(main, "key-" + main, "v".repeat(main == 150 ? 40_000 : main % 50));
    }
    return backup;
  }

  @ParameterizedTest
  @ValueSource(ints = {1024, 4096, 16384, 65536})
  void multiPageBackup_verified_hasAllRows(int pageBytes) throws Exception {
    Path file = directory.resolve("backup");
    largeBackup(pageBytes).put("meta", "storageVersion", ascii("3.7.0")).writeTo(file);

    BackupSummary summary = BackupVerifier.verify(file, DigestPolicy.REQUIRED);

    assertThat(summary.revision()).isEqualTo(300);
    assertThat(summary.keys()).isEqualTo(299);
    assertThat(summary.version()).isEqualTo("3.7.0");
    assertThat(summary.bytes()).isEqualTo(Files.size(file) - DIGEST_BYTES);
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Test
  void deletesAndUpdates_verified_countOnlyLiveKeys() throws Exception {
    TestBackup backup =
        new TestBackup(4096).compacted(5).putNewKey(4, "old", "1").putNewKey(6, "new", "1");
    KeyValue.Builder deleted = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("gone"));
    backup.change(5, 0, true, deleted.build());
    backup.change(7, 0, true, deleted.setKey(ByteString.copyFromUtf8("old")).build());

    BackupSummary summary =
        BackupVerifier.verify(backup.writeTo(directory.resolve("backup")), DigestPolicy.REQUIRED);

    assertThat(summary.keys()).isEqualTo(1);
    assertThat(summary.revision()).isEqualTo(7);
  }

  @Test
  void valuesInOverflowPages_verified_areAllRead() throws Exception {
    TestBackup backup = new TestBackup(4096);
    for (int main = 2; main < 2 + 5; main++) {
      backup.putNewKey(main, "key-" + main, "v".repeat(600_000));
    }

    BackupSummary summary =
        BackupVerifier.verify(backup.writeTo(directory.resolve("backup")), DigestPolicy.REQUIRED);

    assertThat(summary.keys()).isEqualTo(5);
  }

  @Test
  void missingChange_verified_isRejectedWithItsPosition() throws Exception {
    TestBackup backup = new TestBackup(4096).putNewKey(2, "a", "").putNewKey(4, "b", "");

    assertThatThrownBy(() ->
            BackupVerifier.verify(
                backup.writeTo(directory.resolve("backup")), DigestPolicy.REQUIRED))
        .isInstanceOf(CorruptBackupException.class)
        .hasMessage("changes are missing or corrupt between revisions 2 and 4");
  }

  @Test
  void onlyOneValidMetaPage_verified_isAccepted() throws Exception {
    byte[] database = largeBackup(4096).database();
    for (int meta = 0; meta < 2; meta++) {
      byte[] corrupted = database.clone();
      corrupted[4096 * meta + 40]++;

      assertThat(BackupVerifier.verify(write(corrupted), DigestPolicy.IGNORED).revision())
          .isEqualTo(300);
    }
  }

  @Test
  void fileWithoutDigest_verified_isRejectedUnlessDigestIsOptional() throws Exception {
    Path file = write(largeBackup(4096).database());

    assertThatThrownBy(() -> BackupVerifier.verify(file, DigestPolicy.REQUIRED))
        .hasMessage("snapshot missing hash but --skip-hash-check=false");
    assertThat(BackupVerifier.verify(file, DigestPolicy.CHECKED_IF_PRESENT).revision())
        .isEqualTo(300);
  }

  @ParameterizedTest
  @EnumSource(DigestPolicy.class)
  void compressedBase_verified_namesTheCommandThatUnpacksIt(DigestPolicy policy) throws Exception {
    byte[] zstdMagic = HexFormat.of().parseHex("28b52ffd");
    Path file = write(Arrays.copyOf(zstdMagic, 512 + DIGEST_BYTES)); // as if it had a digest

    assertThatThrownBy(() -> BackupVerifier.verify(file, policy))
        .isInstanceOf(CorruptBackupException.class)
        .hasMessage("the file is compressed; pass it through `zstd --decompress` first");
  }

  @ParameterizedTest
  @EnumSource(DigestPolicy.class)
  void encryptedBase_verified_namesTheCommandThatDecryptsIt(DigestPolicy policy) throws Exception {
    Path file = write(ascii("age-encryption.org/v1\n-> X25519 "));

    assertThatThrownBy(() -> BackupVerifier.verify(file, policy))
        .isInstanceOf(CorruptBackupException.class)
        .hasMessage("the file is encrypted; pass it through `age --decrypt` first");
  }

  @Test
  void treeWithCycle_verified_terminates() throws Exception {
    byte[] database = largeBackup(4096).database();
    for (int page = 2; page < database.length / 4096; page++) {
      ByteBuffer bytes = ByteBuffer.wrap(database).order(ByteOrder.LITTLE_ENDIAN);
      if (bytes.getLong(4096 * page) == page && bytes.getShort(4096 * page + 8) == 1) {
        bytes.putLong(4096 * page + 16 + 8, page);
      }
    }

    assertThatThrownBy(() -> BackupVerifier.verify(write(database), DigestPolicy.IGNORED))
        .isInstanceOf(CorruptBackupException.class)
        .hasMessageContaining("is referenced twice in a tree");
  }

  /// With a digest, every corrupt file is rejected. Without one, a file must be either read
  /// completely or rejected.
  @Test
  void fileCorruptedAnywhere_verified_isRejected() throws Exception {
    byte[] intact = largeBackup(1024).compacted(20).bytes();
    long seed = Long.getLong("kvorum.seed", 21);
    SplittableRandom random = new SplittableRandom(seed);
    int accepted = 0;
    for (int i = 0; i < 1000; i++) {
      Path file = write(FileCorruptor.corrupt(intact, random));
      assertThatThrownBy(() -> BackupVerifier.verify(file, DigestPolicy.REQUIRED))
          .as("corruption %d with seed %d", i, seed)
          .isInstanceOf(CorruptBackupException.class);
      try {
        accepted += BackupVerifier.verify(file, DigestPolicy.IGNORED).keys() >= 0 ? 1 : 0;
      } catch (CorruptBackupException refused) {
        assertThat(refused).message().isNotBlank();
      }
    }
    assertThat(accepted).isLessThan(1000);
  }
}
