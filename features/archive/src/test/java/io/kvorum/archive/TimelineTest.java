package io.kvorum.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Content;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.ArchiveObject.Start;
import io.kvorum.archive.Timeline.Listed;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Anyone who can write to the archive can forge any number of names. Most of these listings are so
/// large that work which is quadratic in their size would exceed the timeout of a test.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TimelineTest {
  private static final int SIZE = 100_000;
  private static final String MISSING_PARENT = "f".repeat(16);

  private final List<Listed> listing = new ArrayList<>();

  /// The example in the documentation of [Timeline].
  @Test
  void oneSegmentIsLost_planned_eachPointUsesTheNearestBase() throws ArchiveException {
    Base b1 = addBase(100);
    Segment s1 = addSegment(100, 110, MISSING_PARENT);
    Base b2 = addBase(115);
    Segment s2 = addSegment(110, 120, s1.id());
    Segment s3 = addSegment(120, 130, s2.id());
    Segment m1 = addSegment(130, 130, s3.id());
    Segment s5 = addSegment(140, 150, MISSING_PARENT);
    Base b3 = addBase(150);
    Segment s6 = addSegment(150, 160, s5.id());

    assertThat(new Timeline("t", listing).spans())
        .containsExactly(new Timeline.Span(b1, m1), new Timeline.Span(b3, s6));
    assertThat(plan(105, 0)).containsExactly(b1, s1);
    assertThat(plan(125, 0)).containsExactly(b2, s2, s3);
    assertThat(plan(130, 0)).containsExactly(b2, s2, s3);
    assertThat(plan(130, 1)).containsExactly(b2, s2, s3, m1);
    assertThat(plan(145, 0)).containsExactly(b3);
    assertThat(plan(160, 0)).containsExactly(b3, s6);
  }

  @Test
  void manySegmentsEndOneBrokenChain_planUsesTheIntactOne() {
    Base base = addBase(1);
    Segment intact = addSegment(1, SIZE + 3, Segment.NO_PARENT);
    String parent = MISSING_PARENT;
    for (int i = 2; i < SIZE + 2; i++) {
      parent = addSegment(i, i + 1, parent).id();
    }
    for (int i = 0; i < SIZE; i++) {
      var _ = addSegment(SIZE + 2, SIZE + 3, parent);
    }

    Timeline.Plan plan = new Timeline("t", listing).planLatest().orElseThrow();

    assertThat(plan.base()).isEqualTo(base);
    assertThat(plan.segments()).containsExactly(intact);
  }

  @Test
  void manyBasesWithChainsOfTheirOwn_eachIsASpan() {
    for (int i = 1; i <= 2 * SIZE; i++) {
      var _ = addBase(2L * i);
      var _ = addSegment(2L * i, 2L * i + 1, Segment.NO_PARENT);
    }

    assertThat(new Timeline("t", listing).spans())
        .hasSize(2 * SIZE)
        .allMatch(span -> span.last().revision() == span.first().revision() + 1);
  }

  @Test
  void everyBaseHasATermOfItsOwn_allAreOneHistory() {
    for (int i = 1; i <= 2 * SIZE; i++) {
      var _ = add(new Base(i, 0, 1, "host", new LogPosition(i, i, 0, i), nextContent()));
    }

    assertThat(new Timeline("t", listing).conflictsWith(new Timeline("t", List.of()))).isFalse();
  }

  private List<ArchiveObject> plan(long revision, int metadataSegments) throws ArchiveException {
    Timeline.Plan plan =
        new Timeline("t", listing).plan(revision, new Timeline.Point(revision, metadataSegments));
    List<ArchiveObject> objects = new ArrayList<>(List.of(plan.base()));
    objects.addAll(plan.segments());
    return objects;
  }

  private Base addBase(long revision) {
    return add(new Base(revision, 0, 1, "host", nextPosition(), nextContent()));
  }

  private Segment addSegment(long after, long revision, String parent) {
    Start start = new Start(after, parent, listing.size(), 0);
    return add(new Segment(revision, 0, start, nextPosition(), nextContent()));
  }

  private LogPosition nextPosition() {
    return new LogPosition(1, 1, 0, listing.size() + 1);
  }

  private Content nextContent() {
    return new Content(HexFormat.of().toHexDigits(listing.size() + 1L), false, "", 1, 1);
  }

  private <T extends ArchiveObject> T add(T object) {
    listing.add(new Listed(object, true));
    return object;
  }
}
