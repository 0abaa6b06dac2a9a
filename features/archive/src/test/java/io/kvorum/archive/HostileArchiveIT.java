package io.kvorum.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Content;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.ArchiveObject.Start;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Archives to a bucket or a directory to which someone else adds objects.
class HostileArchiveIT {
  private static final String TIMELINE = "0000000000000001";
  private static final Content CONTENT = new Content("a".repeat(64), false, "", 1, 1);
  private static final LogPosition FOREIGN = new LogPosition(9, 1, 9, 1);

  @TempDir private Path directory;
  private final MemoryBucket bucket = new MemoryBucket();
  private ArchivedStore member;

  @BeforeEach
  void archiveOneWrite() throws IOException {
    member = new ArchivedStore(directory, bucket, 1, Duration.ofSeconds(1), 2);
    member.put("k", "1");
    member.run(3);
  }

  @AfterEach
  void close() {
    member.close();
  }

  private void plant(String timeline, ArchiveObject object) {
    bucket.plant(timeline + "/" + object.name());
  }

  /// Lets the writer check the archive, and then a new writer take over.
  private void assertKeepsArchiving(ObjectStore store) throws IOException {
    member.run(20);
    member.restart("", ArchivedStore.BASE_INTERVAL, Duration.ZERO);
    long revision = member.put("k", "2");
    member.run(5);

    assertThat(member.archiver.error()).isEmpty();
    assertThat(member.isRestorable()).isTrue();
    assertThat(Timeline.listAll(store))
        .extracting(Timeline::lastRestorableRevision)
        .contains(revision);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "changes/0000000000000000009-0-8.0000000000000000.0.0-t9.9.00000000-i0-0-0-$.pb",
        "changes/0000000000000000009-0-8.0000000000000000.0.0-t9.9.00000000-i0-1-1-$.pb",
        "changes/0000000000000000002-0-9.0000000000000000.0.0-t5.1.00000007-i2-1-1-$.pb",
        "bases/0000000000000000002-0-1-h-t5.1.00000007-i2-0-0-$.db",
        "bases/garbage.age"
      })
  void impossibleName_listed_isIgnored(String name) throws IOException {
    bucket.plant(TIMELINE + "/" + name.replace("$", CONTENT.checksum()));

    assertKeepsArchiving(bucket);
    assertThat(Timeline.listAll(bucket)).extracting(Timeline::name).containsExactly(TIMELINE);
  }

  @Test
  void otherSpellingsOfABase_listed_doNotCountAsNewerBases() throws IOException {
    member.put("k", "newer");
    member.run(70);
    List<Base> bases = Timeline.listAll(bucket).getFirst().bases();
    String name = TIMELINE + "/" + bases.getLast().name();
    for (String alias : List.of(name.replace("-t5.", "-t05."), name.replace(".db", ".pb"))) {
      bucket.objects.put(alias, bucket.objects.floorEntry(name).getValue());
    }

    member.run(20);

    assertThat(Timeline.listAll(bucket).getFirst().bases()).hasSize(2).isEqualTo(bases);
  }

  @Test
  void plausibleBases_outnumberTheRealOnes_doNotGetThemPruned() throws IOException {
    Timeline timeline = Timeline.listAll(bucket).getFirst();
    Base genuine = timeline.bases().getFirst();
    Segment last = timeline.segments().getLast();

    for (int i = 0; i < 3; i++) {
      long nowMillis = member.now().toEpochMilli();
      plant(TIMELINE, new Base(last.revision(), nowMillis, 1, "host", last.position(), CONTENT));
      member.run(20);
    }

    assertThat(Timeline.listAll(bucket).getFirst().bases()).hasSize(4).contains(genuine);
  }

  @Test
  void basesOfFutureRevisions_listed_replaceNothing() throws IOException {
    Base genuine = Timeline.listAll(bucket).getFirst().bases().getFirst();
    for (long revision = 100; revision < 103; revision++) {
      plant(TIMELINE, new Base(revision, 0, 1, "host", genuine.position(), CONTENT));
    }

    assertKeepsArchiving(bucket);
    assertThat(bucket.objects).containsKey(TIMELINE + "/" + genuine.name());
  }

  @Test
  void timelineWithTheLastNumber_listed_leavesANameThatCanBeRead() throws IOException {
    Base foreign = new Base(2, 0, 1, "host", FOREIGN, CONTENT);
    plant(TIMELINE, foreign);
    plant(TIMELINE + ".999999999-00000000", foreign);

    assertKeepsArchiving(bucket);
  }

  @Test
  void moreObjectsThanTheLimit_listed_keepsOnlyTheNewest() throws IOException {
    LogPosition position = new LogPosition(5, 1, 7, 2);
    for (long revision = 10; revision < 50; revision++) {
      Start start = new Start(revision - 1, Segment.NO_PARENT, 0, 0);
      plant(TIMELINE, new Segment(revision, 0, start, position, CONTENT));
      plant(TIMELINE, new Base(2, revision, 1, "host", position, CONTENT));
    }

    Timeline recent =
        new TimelineWriter(member.archiver.config(), member.sources, TIMELINE).listRecent(8);

    assertThat(recent.objects()).hasSize(16);
    assertThat(recent.lastRevision()).isEqualTo(49);
  }

  @Test
  void manyForeignTimelines_listed_areNotAllKeptInMemory() throws IOException {
    for (int number = 2; number < 200; number++) {
      plant(TIMELINE + "." + number + "-00000000", new Base(2, 0, 1, "host", FOREIGN, CONTENT));
    }

    assertThat(new TimelineSelector(member.archiver.config(), member.sources).listCandidates())
        .hasSizeLessThan(100);
    assertKeepsArchiving(bucket);
  }

  @Test
  void manyContradictoryObjects_listedForARestore_areAnErrorInsteadOfFillingTheHeap() {
    for (int checksum = 1; checksum <= 40; checksum++) {
      plant(TIMELINE, new Base(9, 0, 1, "host", new LogPosition(6, 10, checksum, 10), CONTENT));
    }

    assertThatThrownBy(() -> Timeline.listAll(bucket, 100))
        .isInstanceOf(ArchiveException.class)
        .hasMessageContaining("contradict");
  }

  @Test
  void record_claimsGigabytes_isDamageBeforeItIsRead() throws IOException {
    Timeline timeline = Timeline.listAll(bucket).getFirst();
    var length = new ByteArrayInputStream(new byte[] {-1, -1, -1, -1, 0x0f});
    Segment segment = new Segment(2, 0, new Start(1, Segment.NO_PARENT, 0, 0), FOREIGN, CONTENT);

    try (var records = new SegmentDecoder(timeline, segment, ArchivedStore.DEFLATE, length)) {
      assertThatThrownBy(records::next).hasMessageContaining("bytes does not fit in the heap");
    }
  }

  @Test
  void directory_hasLinkLoopsAndAForeignPartFile_isStillWritten() throws IOException {
    member.close();
    Path root = directory.resolve("archive");
    Path bases = Files.createDirectories(root.resolve(TIMELINE).resolve("bases"));
    Files.createSymbolicLink(bases.resolve("self"), bases.resolve("self"));
    Files.createSymbolicLink(bases.resolve("up"), bases);
    Files.createDirectories(root.resolve("0.part/child"));
    Files.setLastModifiedTime(root.resolve("0.part"), FileTime.fromMillis(0));
    var store = new DirectoryStore(root);
    member = new ArchivedStore(directory.resolve("other"), store, 1, Duration.ofSeconds(1), 2);

    assertKeepsArchiving(store);
  }
}
