package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import io.kvorum.common.DirectoryChangedException;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks decision 7, and raft-RC6, raft-M12.
class DataDirectoryTest {
  private static final long CLUSTER = 0xbabc_9795_b64f_03e3L;
  private static final MemberId MEMBER = new MemberId(0x0628_170c_800d_bceeL);

  @TempDir Path parent;
  private Path root;

  @BeforeEach
  void setUp() {
    root = parent.resolve("default.etcd");
  }

  private DataDirectory open() throws DataDirectoryException {
    return DataDirectory.open(root, Optional.empty(), () -> initialMember(CLUSTER, MEMBER));
  }

  private static BootstrapInfo initialMember(long cluster, MemberId member) {
    return new BootstrapInfo(cluster, member, List.of(), BootstrapInfo.Kind.NEW_CLUSTER);
  }

  private void bootstrap() throws DataDirectoryException, IOException {
    try (DataDirectory directory = open()) {
      Files.createDirectories(directory.database());
      Files.writeString(directory.wal().resolve("segment"), "log");
      Files.writeString(directory.database().resolve("CURRENT"), "state");
      directory.markBootstrapped();
    }
  }

  @Test
  void missingDirectory_opened_bootstraps() throws Exception {
    try (DataDirectory directory = open()) {
      assertThat(directory.bootstrap()).isPresent();
      assertThat(directory.identity().memberId()).isEqualTo(MEMBER);
      assertThat(directory.identity().clusterId()).isEqualTo(CLUSTER);
    }
  }

  @Test
  void bootstrapFails_reopened_isNotLocked() throws Exception {
    DataDirectory.Bootstrapper broken =
        () -> {
          throw new UncheckedIOException(new IOException("the name server is gone"));
        };

    assertThatThrownBy(() -> DataDirectory.open(root, Optional.empty(), broken))
        .hasMessageContaining("the name server is gone");

    try (DataDirectory directory = open()) {
      assertThat(directory.bootstrap()).isPresent();
    }
  }

  @Test
  void bootstrappedDirectory_openedWithOtherIds_keepsStoredIds() throws Exception {
    bootstrap();

    try (DataDirectory directory =
        DataDirectory.open(root, Optional.empty(), () -> initialMember(17, new MemberId(3)))) {
      assertThat(directory.bootstrap()).isEmpty();
      assertThat(directory.identity().memberId()).isEqualTo(MEMBER);
      assertThat(directory.identity().clusterId()).isEqualTo(CLUSTER);
    }
  }

  @Test
  void bootstrapInterrupted_reopened_startsFromScratch() throws Exception {
    try (DataDirectory directory = open()) {
      SegmentedLog.create(
          directory.files(directory.wal()),
          directory.identity().toLogIdentity(),
          LogOptions.defaults(() -> 0),
          new SnapshotMetadata(EntryId.NONE, Configuration.EMPTY));
    }

    try (DataDirectory directory = open()) {
      assertThat(directory.bootstrap()).isPresent();
      assertThat(directory.wal().toFile().list()).containsExactly(DataDirectory.ETCD_GUARD_FILE);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "member/wal", "member/wal/segment", "member/db", "member/identity"})
  void realFilesArriveDuringTheWait_bootstrap_failsAndKeepsThem(String part) throws Exception {
    bootstrap();
    Path real = Files.move(root, parent.resolve("real")).resolve(part);
    List<String> before = contents(real);
    DataDirectory.Bootstrapper slow =
        () -> {
          swap(root.resolve(part), real);
          return initialMember(CLUSTER, MEMBER);
        };

    assertThatThrownBy(() -> DataDirectory.open(root, Optional.empty(), slow))
        .isInstanceOf(DataDirectoryException.class);

    assertThat(contents(root.resolve(part))).isEqualTo(before);
  }

  @Test
  void bootstrapInterrupted_reopenedWithARealLog_keepsIt() throws Exception {
    open().close();
    Path segment = Files.writeString(root.resolve("member/wal/0000000000000001.segment"), "log");

    assertThatThrownBy(this::open).hasMessageContaining("a volume is missing");

    assertThat(segment).exists();
  }

  @Test
  void lockedDirectory_volumeSwapped_isNeitherMarkedNorQuarantined() throws Exception {
    bootstrap();
    Path real = Files.move(root, parent.resolve("real"));
    bootstrap();
    try (var locked = LockedDirectory.lock(root, root.resolve("member/wal")).orElseThrow()) {
      swap(root, real);

      assertThatThrownBy(locked::markRolledBack).isInstanceOf(DirectoryChangedException.class);
      assertThatThrownBy(locked::quarantine).isInstanceOf(DirectoryChangedException.class);
    }
  }

  @Test
  void restore_logVolumeSwapped_cleanupKeepsTheLog() throws Exception {
    bootstrap();
    Path wal = Files.createDirectory(parent.resolve("wal"));

    try (var restore = RestoreStagingArea.open(parent.resolve("restored"), Optional.of(wal))) {
      restore.markLogDirectory();
      swap(wal, root.resolve("member/wal"));
    }

    assertThat(wal.resolve("segment")).exists();
  }

  @Test
  void restore_markersAreEmpty_acceptsOnlyADirectoryWithoutALog() throws Exception {
    Path data = parent.resolve("restored");
    Path wal = Files.createDirectory(parent.resolve("wal"));
    Files.createFile(Files.createDirectories(data.resolve("restoring")).resolve("mark"));
    Files.createFile(wal.resolve("restoring"));
    Path segment = Files.createFile(wal.resolve("segment"));

    assertThatThrownBy(() -> RestoreStagingArea.open(data, Optional.of(wal)))
        .hasMessageEndingWith("exists");

    Files.delete(segment);
    RestoreStagingArea.open(data, Optional.of(wal)).close();
    assertThat(wal).isEmptyDirectory();
  }

  @Test
  void identityCannotBeExamined_read_fails() throws Exception {
    Path loop = Files.createSymbolicLink(parent.resolve("loop"), parent.resolve("loop"));

    assertThatThrownBy(() -> StoreIdentity.read(loop)).isInstanceOf(IOException.class);
  }

  private void swap(Path path, Path replacement) {
    try {
      if (Files.exists(path)) {
        Files.move(path, parent.resolve("hidden"));
      }
      Files.move(replacement, path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> contents(Path path) throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      return files
          .filter(Files::isRegularFile)
          .sorted()
          .map(file -> contentOf(file.toFile()))
          .toList();
    }
  }

  @Test
  void memberDirectoryCannotBeListed_databaseLookedUp_fails() throws Exception {
    bootstrap();
    try (DataDirectory directory = open()) {
      Files.move(root.resolve("member"), root.resolve("moved"));

      assertThatThrownBy(directory::database).isInstanceOf(IOException.class);
    }
  }

  @Test
  void pathCannotBeExamined_hasEntries_fails() throws Exception {
    Path loop = Files.createSymbolicLink(parent.resolve("loop"), parent.resolve("loop"));

    assertThatThrownBy(() -> DataDirectory.hasEntries(loop)).isInstanceOf(IOException.class);
  }

  @Test
  void logDirectoryIsAFile_bootstrap_failsAndKeepsFile() throws Exception {
    Path file = Files.writeString(parent.resolve("notes"), "somebody's text");

    assertThatThrownBy(
            () -> DataDirectory.open(root, Optional.of(file), () -> initialMember(CLUSTER, MEMBER)))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining(file + " is not a directory");
    assertThat(file).hasContent("somebody's text");
  }

  @Test
  void openDirectory_openedTwice_isRejected() throws Exception {
    try (DataDirectory first = open()) {
      assertThat(first.bootstrap()).isPresent();

      assertThatThrownBy(this::open)
          .isInstanceOf(DataDirectoryException.class)
          .hasMessageContaining("in use by another process");
    }
  }

  @Test
  void newerFormat_opened_isRejectedWithBothVersions() throws Exception {
    bootstrap();
    Path identity = root.resolve("member").resolve(StoreIdentity.FILE_NAME);
    Files.writeString(identity, "format=4\nanything=else\n");

    assertThatThrownBy(this::open)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessage("data directory has format 4, this version reads format 3");
  }

  @Test
  void olderFormat_opened_isRejectedBeforeAnyCleanup() throws Exception {
    bootstrap();
    Path member = root.resolve("member");
    Files.writeString(member.resolve(StoreIdentity.FILE_NAME), "format=1\nanything=else\n");
    Path leftover = Files.writeString(member.resolve("tmp").resolve("leftover"), "x");

    assertThatThrownBy(this::open)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("has format 1");

    assertThat(leftover).exists();
  }

  @Test
  void identityWithFlippedBit_opened_isRejected() throws Exception {
    bootstrap();
    Path identity = root.resolve("member").resolve(StoreIdentity.FILE_NAME);
    Files.writeString(identity, Files.readString(identity).replace("bcee", "bcef"));

    assertThatThrownBy(this::open)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("is corrupt");
  }

  @Test
  void identityTruncatedAtEveryByte_opened_isRejected() throws Exception {
    bootstrap();
    Path identity = root.resolve("member").resolve(StoreIdentity.FILE_NAME);
    String whole = Files.readString(identity);

    for (int length = 0; length < whole.length() - 1; length++) {
      Files.writeString(identity, whole.substring(0, length));
      assertThatThrownBy(this::open)
          .as("truncated at %d", length)
          .isInstanceOf(DataDirectoryException.class);
    }
  }

  @Test
  void lostLog_opened_isRejected() throws Exception {
    bootstrap();
    Files.delete(root.resolve("member").resolve("wal").resolve("segment"));

    assertThatThrownBy(this::open)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("incomplete");
  }

  @Test
  void logWithoutIdentity_opened_isRejectedAndPreserved() throws Exception {
    bootstrap();
    Files.delete(root.resolve("member").resolve(StoreIdentity.FILE_NAME));

    assertThatThrownBy(this::open)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("no identity file");
    assertThat(root.resolve("member").resolve("wal").resolve("segment")).exists();
  }

  @Test
  void fileInsteadOfTheDirectory_opened_isRejected() throws Exception {
    Files.writeString(root, "not a directory");

    assertThatThrownBy(this::open).isInstanceOf(DataDirectoryException.class);
  }

  @Test
  void logDirectoryReadableByOthers_opened_becomesPrivate() throws Exception {
    bootstrap();
    Path wal = root.resolve("member/wal");
    Files.setPosixFilePermissions(wal, PosixFilePermissions.fromString("rwxr-xr-x"));

    open().close();

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(wal)))
        .isEqualTo("rwx------");
  }

  @Test
  void directoryWithoutEtcdGuard_opened_guardIsCreated() throws Exception {
    bootstrap();
    Path guard = root.resolve("member/wal/kvorum.wal");
    Files.delete(guard);

    open().close();

    assertThat(guard).exists();
  }

  @Test
  void joiningMember_opened_createsEtcdGuardBeforeLog() throws Exception {
    BootstrapInfo joiner =
        new BootstrapInfo(CLUSTER, MEMBER, List.of(), BootstrapInfo.Kind.EXISTING_CLUSTER);

    DataDirectory.open(root, Optional.empty(), () -> joiner).close();

    assertThat(root.resolve("member/wal/kvorum.wal")).exists();
  }
}
