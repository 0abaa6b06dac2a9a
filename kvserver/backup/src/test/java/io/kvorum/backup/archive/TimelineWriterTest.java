package io.kvorum.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.backup.archive.ArchiveObject.Base;
import io.kvorum.backup.archive.ArchiveObject.Content;
import io.kvorum.backup.archive.ArchiveObject.Segment;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class TimelineWriterTest {
  private static final String TIMELINE = "0000000000000001";
  private static final Content CONTENT = new Content("a".repeat(64), false, false, 1);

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
    public List<String> listDirectories() {
      return List.of(TIMELINE);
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
  void prune_morePagesThanFitInMemory_holdsOneAtATime() throws IOException {
    int segments = 4 * ObjectStore.PAGE_SIZE;
    int newestBase = segments / 2 + 5;
    NameStore store = new NameStore();
    store.add(new Base(1, 0, 1, CONTENT));
    store.add(new Base(newestBase, 0, 1, CONTENT));
    for (int revision = 1; revision <= segments; revision++) {
      store.add(new Segment(revision, revision, revision - 1, 0, 1, Segment.NO_PARENT, CONTENT));
    }
    var config =
        new Archiver.Config(
            store,
            Optional.empty(),
            Optional.empty(),
            Duration.ofSeconds(1),
            Duration.ofHours(1),
            1);

    TimelineWriter.latest(config, Path.of("unused"), () -> 0, TIMELINE).prune();

    assertThat(store.mostListed).isLessThanOrEqualTo(ObjectStore.PAGE_SIZE + 2);
    Timeline rest = Timeline.listAll(store).getFirst();
    assertThat(rest.bases()).extracting(Base::revision).containsExactly((long) newestBase);
    assertThat(rest.segments().getFirst().revision()).isEqualTo(newestBase);
    assertThat(rest.segments()).hasSize(segments - newestBase + 1);
  }
}
