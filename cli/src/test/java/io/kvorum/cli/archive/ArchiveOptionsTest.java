package io.kvorum.cli.archive;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.backup.archive.ArchiveObject;
import io.kvorum.backup.archive.ArchiveObject.Base;
import io.kvorum.backup.archive.ArchiveObject.Content;
import io.kvorum.backup.archive.ArchiveObject.Segment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveOptionsTest {
  private static final String TIMELINE = "0000000000000001";
  private static final Content CONTENT = new Content("a".repeat(64), false, false, 0);

  @TempDir private Path archive;

  @Test
  void open_severalMembersCopies_selectsTheOneThatRestoresTheMost() throws IOException {
    add("n1", base(), segment(1, 5), segment(9, 10));
    add("n2", base(), segment(1, 8));
    add("n3", segment(1, 12));

    OpenArchive opened = new ArchiveOptions().open(archive.toString());

    assertThat(opened.timeline().directory()).isEqualTo("n2/" + TIMELINE);
    assertThat(opened.highestRevision()).as("a bump must exceed it").isEqualTo(12);
  }

  private static Base base() {
    return new Base(1, 0, 1, CONTENT);
  }

  /// Returns a segment that starts a chain.
  private static Segment segment(long after, long revision) {
    return new Segment(revision, revision, after, 0, 1, "0".repeat(16), CONTENT);
  }

  private void add(String member, ArchiveObject... objects) throws IOException {
    for (ArchiveObject object : objects) {
      Path file = archive.resolve(member).resolve(TIMELINE).resolve(object.name());
      Files.createDirectories(requireNonNull(file.getParent()));
      Files.createFile(file);
    }
  }
}
