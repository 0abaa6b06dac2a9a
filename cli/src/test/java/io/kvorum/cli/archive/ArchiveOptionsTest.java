package io.kvorum.cli.archive;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.archive.ArchiveObject;
import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Content;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveOptionsTest {
  private static final String TIMELINE = "0000000000000001";
  private static final Content CONTENT = new Content("a".repeat(64), false, "", 1, 1);

  @TempDir private Path archive;

  @Test
  void open_severalMembersCopies_selectsTheOneThatRestoresTheMost() throws IOException {
    add("n1", base(1), segment(1, 5), segment(9, 10));
    add("n0", new Base(8, 0, 4, "host", new LogPosition(1, 1, 7, 7), CONTENT));
    add("n2", base(2), segment(1, 8));
    add("n3", segment(1, 12));

    OpenArchive opened = new ArchiveOptions().open(archive.toString());

    assertThat(opened.timeline().fullName()).isEqualTo("n2/" + TIMELINE);
    assertThat(opened.highestRevision()).as("a bump must exceed it").isEqualTo(12);
  }

  @Test
  void open_copiesFromDifferentClusters_asksForOne() throws IOException {
    add("n1", base(1), segment(1, 5));
    add("n2", base(2), new Base(9, 0, 2, "clone", new LogPosition(2, 2, 8, 9), CONTENT));

    assertThatThrownBy(() -> new ArchiveOptions().open(archive.toString()))
        .hasMessageContaining("different clusters");
  }

  @Test
  void open_oneMemberUnderTwoNames_asksForOne() throws IOException {
    add("n1", base(1));
    add("staging", base(1), segment(1, 5));

    assertThatThrownBy(() -> new ArchiveOptions().open(archive.toString()))
        .hasMessageContaining("different clusters");
  }

  private static Base base(long member) {
    return new Base(1, 0, member, "host", new LogPosition(1, 1, 7, 1), CONTENT);
  }

  /// Returns a segment that starts a chain.
  private static Segment segment(long after, long revision) {
    return new Segment(
        revision,
        0,
        new ArchiveObject.Start(after, "0".repeat(16), 0, 0),
        new LogPosition(1, 1, 7, revision),
        CONTENT);
  }

  private void add(String member, ArchiveObject... objects) throws IOException {
    for (ArchiveObject object : objects) {
      Path file = archive.resolve(member).resolve(TIMELINE).resolve(object.name());
      Files.createDirectories(requireNonNull(file.getParent()));
      Files.write(file, new byte[1]);
    }
  }
}
