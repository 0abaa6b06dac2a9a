package io.kvorum.e2e.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.history.WatchRecord.Event;
import java.util.List;
import org.junit.jupiter.api.Test;

class WatchRecordTest {
  private static final Change A1 = Change.put("a", "1");
  private static final Change A2 = Change.put("a", "2");
  private static final Change B = Change.put("b", "3");
  private static final Change DELETE_A = Change.delete("a");

  /// Revisions 2 to 5. Revision 4 changes two keys.
  private final CommittedHistory committed =
      new CommittedHistory()
          .add(2, List.of(A1))
          .add(3, List.of(Change.put("z", "other")))
          .add(4, List.of(A2, B))
          .add(5, List.of(DELETE_A));

  private final WatchRecord watch = new WatchRecord("a", "c", 2);

  @Test
  void allEventsInOrder_isAllowed() {
    watch.events(List.of(event(2, A1))).progress(3);
    watch.events(List.of(event(4, A2), event(4, B), event(5, DELETE_A))).progress(5);

    assertThat(watch.violations(committed, 5)).isEmpty();
  }

  @Test
  void lastEventsNotYetReceived_isAllowed() {
    watch.events(List.of(event(2, A1)));

    assertThat(watch.violations(committed, 3)).isEmpty();
  }

  @Test
  void skippedEvent_isDetected() {
    watch.events(List.of(event(2, A1))).events(List.of(event(5, DELETE_A)));

    assertViolation("instead of " + event(4, A2));
  }

  @Test
  void lastEventsMissing_isDetected() {
    watch.events(List.of(event(2, A1), event(4, A2), event(4, B)));

    assertViolation("without " + event(5, DELETE_A));
  }

  @Test
  void duplicateEvent_isDetected() {
    watch.events(List.of(event(2, A1))).events(List.of(event(2, A1)));

    assertViolation(event(2, A1) + " instead of nothing");
  }

  @Test
  void eventsOutOfOrder_isDetected() {
    watch.events(List.of(event(4, A2), event(4, B), event(2, A1)));

    assertViolation("instead of " + event(2, A1));
  }

  @Test
  void revisionSplitAcrossResponses_isDetected() {
    watch.events(List.of(event(2, A1), event(4, A2))).events(List.of(event(4, B)));

    assertViolation("nothing instead of " + event(4, B));
  }

  @Test
  void phantomEvent_isDetected() {
    watch.events(List.of(event(2, A1), event(4, A2), event(4, B), event(5, DELETE_A)));
    watch.events(List.of(event(6, A1)));

    assertViolation(event(6, A1) + " instead of nothing");
  }

  @Test
  void eventForUnwatchedKey_isDetected() {
    watch.events(List.of(event(2, A1), event(3, Change.put("z", "other"))));

    assertViolation("instead of nothing");
  }

  @Test
  void prematureProgress_isDetected() {
    watch.progress(4).events(List.of(event(4, A2), event(4, B)));

    assertViolation("reached revision 4 without");
  }

  @Test
  void progressPastUndeliveredEvent_isDetected() {
    watch.events(List.of(event(2, A1))).progress(4);

    assertThat(watch.violations(committed, 2)).hasSize(1);
  }

  private static Event event(long revision, Change change) {
    return new Event(revision, change);
  }

  private void assertViolation(String text) {
    assertThat(watch.violations(committed, 5))
        .anySatisfy(violation -> assertThat(violation).contains(text));
  }
}
