package io.kvorum.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Content;
import io.kvorum.archive.ArchiveObject.Segment;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimelineWriterTest {
  private static final String TIMELINE = "0000000000000001";
  private static final Content CONTENT = new Content("a".repeat(64), false, "", 1, 1);
  private static final LogPosition POSITION = new LogPosition(5, 1, 7, 1);

  /// Holds only names, and records how many of them a caller has listed without deleting them.
  private static final class NameStore implements ObjectStore {
    final NavigableSet<String> names = new TreeSet<>();
    final Set<String> listed = new HashSet<>();
    int mostListed;

    void add(ArchiveObject object) {
      names.add(TIMELINE + "/" + object.name());
    }

    @Override
    public List<Item> list(String directory, String startAfter, int limit) {
      List<String> page =
          names.tailSet(startAfter, false).stream()
              .filter(name -> name.startsWith(directory))
              .limit(limit)
              .toList();
      listed.addAll(page);
      mostListed = Math.max(mostListed, listed.size());
      return page.stream().map(name -> new Item(name, CONTENT.bytes())).toList();
    }

    @Override
    public void delete(String name) {
      names.remove(name);
      listed.remove(name);
    }

    @Override
    public boolean scanDirectories(Visitor<String> visitor) throws IOException {
      return visitor.visit(TIMELINE);
    }

    @Override
    public void put(String name, Path file) throws IOException {
      throw new IOException("unexpected write of " + name);
    }

    @Override
    public InputStream open(String name) throws IOException {
      throw new IOException("unexpected read of " + name);
    }
  }

  @Test
  void prune_morePagesThanFitInMemory_holdsOneAtATime(@TempDir Path directory) throws IOException {
    int segments = 4 * ObjectStore.PAGE_SIZE;
    int newestBase = segments / 2 + 5;
    NameStore store = new NameStore();
    Base expired = new Base(1, 0, 1, "host", POSITION, CONTENT);
    Base kept = new Base(newestBase, 0, 1, "host", POSITION, CONTENT);
    store.add(expired);
    store.add(kept);
    for (int revision = 1; revision <= segments; revision++) {
      store.add(
          new Segment(
              revision,
              0,
              new ArchiveObject.Start(revision - 1, Segment.NO_PARENT, 0, 0),
              POSITION,
              CONTENT));
    }

    try (var member = new ArchivedStore(directory, store, 1, Duration.ofSeconds(1), 1)) {
      new TimelineWriter(member.archiver.config(), member.sources, TIMELINE)
          .prune(List.of(expired), kept, position -> true);
    }

    assertThat(store.mostListed).isLessThanOrEqualTo(ObjectStore.PAGE_SIZE + 2);
    Timeline rest = Timeline.listAll(store).getFirst();
    assertThat(rest.bases()).extracting(Base::revision).containsExactly((long) newestBase);
    assertThat(rest.segments().getFirst().revision()).isEqualTo(newestBase);
    assertThat(rest.segments()).hasSize(segments - newestBase + 1);
  }

  @Test
  void laterRevisionAtAnEarlierIndex_planned_isNotServedFromTheBase() {
    Base base = new Base(27, 0, 1, "host", new LogPosition(5, 68, 7, 73), CONTENT);
    Segment foreign =
        new Segment(
            32,
            0,
            new ArchiveObject.Start(20, Segment.NO_PARENT, 0, 0),
            new LogPosition(4, 58, 9, 67),
            CONTENT);

    Timeline timeline =
        new Timeline(
            TIMELINE, List.of(new Timeline.Listed(base, true), new Timeline.Listed(foreign, true)));

    assertThat(timeline.planLatest()).isEmpty();
  }
}
