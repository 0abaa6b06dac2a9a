package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.common.FileOperations;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StaleFilesTest {
  private static final List<String> FILES =
      List.of("identity", "known-peers", "db", "wal/epoch", "wal/1.segment");

  @TempDir private Path data;
  private Path member;
  private Path wal;

  @BeforeEach
  void createFiles() throws IOException {
    member = data.resolve("member");
    wal = Files.createDirectories(member.resolve("wal"));
    for (String file : FILES) {
      Files.writeString(member.resolve(file), file);
    }
  }

  @Test
  void files_quarantinedTwice_areAllKept() throws IOException {
    Files.writeString(member.resolve(MemberListFile.NAME), "[{\"id\":7}]");
    StaleFiles files = new StaleFiles(member, wal);

    assertThat(files.quarantine()).isEqualTo("stale-1");
    Files.writeString(member.resolve("identity"), "second");
    assertThat(files.quarantine()).isEqualTo("stale-2");

    assertAllQuarantined();
    assertThat(member.resolve("stale-2/identity")).hasContent("second");
    assertThat(MemberListFile.read(data)).hasSize(1);
  }

  @Test
  void threeCopies_oldestRemovedFromBothDirectories_makesRoomForAFourth() throws IOException {
    StaleFiles files = new StaleFiles(member, wal);
    for (int i = 1; i <= 3; i++) {
      assertThat(StaleFiles.findLimit(data, wal)).isEmpty();
      assertThat(files.quarantine()).isEqualTo("stale-" + i);
    }

    FileOperations.deleteTree(member.resolve("stale-1"));
    assertThat(StaleFiles.findLimit(data, wal)).isPresent();
    FileOperations.deleteTree(wal.resolve("stale-1"));

    assertThat(StaleFiles.findLimit(data, wal)).isEmpty();
    assertThat(files.quarantine()).isEqualTo("stale-4");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5})
  void crashAfterSomeRenames_directoryOpened_finishesAndCountsAsEmpty(int renames)
      throws IOException {
    Files.createDirectory(member.resolve("stale-1.tmp"));
    for (String file : FILES.subList(0, renames)) {
      Path target = destination(file, "stale-1.tmp");
      Files.createDirectories(target.getParent());
      Files.move(member.resolve(file), target);
    }

    assertThatThrownBy(() ->
            DataDirectory.open(
                data,
                Optional.empty(),
                () -> {
                  throw new DataDirectoryException("asked to bootstrap");
                }))
        .hasMessage("asked to bootstrap");
    assertAllQuarantined();
  }

  @Test
  void logInUse_quarantine_movesNothing() throws IOException {
    try (var _ = SegmentedLog.lock(DirectoryFiles.openDirectory(wal))) {
      assertThatThrownBy(new StaleFiles(member, wal)::quarantine)
          .hasMessageContaining("another process");
    }

    new StaleFiles(member, wal).resume();
    FILES.forEach(file -> assertThat(member.resolve(file)).exists());
  }

  private void assertAllQuarantined() {
    for (String file : FILES) {
      assertThat(destination(file, "stale-1")).hasContent(file);
      assertThat(member.resolve(file)).doesNotExist();
    }
  }

  private Path destination(String file, String memberSubdirectory) {
    return file.startsWith("wal/")
        ? member.resolve(file.replace("wal/", "wal/stale-1/"))
        : member.resolve(memberSubdirectory).resolve(file);
  }
}
