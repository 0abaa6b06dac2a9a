package io.kvorum.e2e.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.history.Request.CompareAndPut;
import io.kvorum.e2e.history.Request.Delete;
import io.kvorum.e2e.history.Request.HistoricalRange;
import io.kvorum.e2e.history.Request.Put;
import io.kvorum.e2e.history.Request.PutAll;
import io.kvorum.e2e.history.Request.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Checks that [LinearizabilityChecker] accepts correct histories and detects every kind of
/// anomaly.
class LinearizabilityCheckerTest {
  private static final Outcome REJECTED = new Outcome.Rejected();
  private static final Outcome UNKNOWN = new Outcome.Unknown();

  private final List<Operation> history = new ArrayList<>();
  private final CommittedHistory committed = new CommittedHistory();

  @Test
  void randomHistoriesOfACorrectStore_haveNoViolations() {
    for (int seed = 0; seed < 200; seed++) {
      CorrectStore store = new CorrectStore(new SplittableRandom(seed));

      store.run(300);

      assertThat(LinearizabilityChecker.violations(store.history, store.committed))
          .as("seed %d", seed)
          .isEmpty();
    }
  }

  @Test
  void readMissesEarlierCompletedWrite_isStale() {
    write(0, 1, new Put("a", "1"), 2);
    write(2, 3, new Put("a", "2"), 3);
    read(4, 5, 2, keyValue("a", "1", 2, 2, 1));

    assertViolation("is not ordered after");
  }

  @Test
  void staleSerializableRead_isAllowed() {
    write(0, 1, new Put("a", "1"), 2);
    write(2, 3, new Put("a", "2"), 3);
    Outcome old = new Outcome.Completed(2, false, List.of(keyValue("a", "1", 2, 2, 1)));
    history.add(new Operation("r", 4, 5, new Range("a", "b", true), old));

    assertThat(LinearizabilityChecker.violations(history, committed)).isEmpty();
  }

  @Test
  void readDiffersFromStateAtItsRevision_isDetected() {
    write(0, 1, new Put("a", "1"), 2);
    read(2, 3, 2);

    assertViolation("should have returned");
  }

  @Test
  void readSeesWriteInvokedLater_isDetected() {
    committed.add(2, List.of(Change.put("a", "1")));
    read(0, 1, 2, keyValue("a", "1", 2, 2, 1));
    history.add(new Operation("w", 5, 6, new Put("a", "1"), Outcome.Completed.write(2)));

    assertViolation("was invoked after it returned");
  }

  @Test
  void acknowledgedWrite_missing_isLost() {
    history.add(new Operation("w", 0, 1, new Put("a", "1"), Outcome.Completed.write(2)));

    assertViolation("is in revisions []");
  }

  @Test
  void acknowledgedDelete_missing_isLost() {
    write(0, 1, new Put("a", "1"), 2);
    history.add(new Operation("w", 2, 3, new Delete("a"), Outcome.Completed.write(3)));
    committed.add(3, List.of(Change.put("b", "2")));
    history.add(new Operation("w", 2, 3, new Put("b", "2"), UNKNOWN));

    assertViolation("is claimed by two operations");
  }

  @Test
  void writeAppliedTwice_isDetected() {
    write(0, 1, new Put("a", "1"), 2);
    committed.add(3, List.of(Change.put("a", "1")));

    assertViolation("is in revisions [2, 3]");
  }

  @Test
  void rejectedWrite_applied_isDetected() {
    committed.add(2, List.of(Change.put("a", "1")));
    history.add(new Operation("w", 0, 1, new Put("a", "1"), REJECTED));

    assertViolation("applied despite rejection");
  }

  @Test
  void unknownWrite_isAppliedAtMostOnce() {
    history.add(new Operation("w", 0, 1, new Put("a", "1"), UNKNOWN));
    history.add(new Operation("w", 0, 1, new Put("a", "2"), UNKNOWN));
    committed.add(2, List.of(Change.put("a", "1")));
    assertThat(LinearizabilityChecker.violations(history, committed)).isEmpty();

    committed.add(3, List.of(Change.put("a", "1")));

    assertViolation("is in revisions [2, 3]");
  }

  @Test
  void sequentialWrites_reordered_areDetected() {
    write(0, 1, new Put("a", "1"), 3);
    write(2, 3, new Put("a", "2"), 2);

    assertViolation("is not ordered after");
  }

  @Test
  void twoWritesWithSameRevision_areDetected() {
    write(0, 1, new Put("a", "1"), 2);
    committed.add(2, List.of(Change.put("a", "1"), Change.put("b", "2")));
    history.add(new Operation("w", 0, 1, new Put("b", "2"), Outcome.Completed.write(2)));

    assertViolation("is claimed by two operations");
  }

  @Test
  void compareWronglySucceeded_isDetected() {
    write(0, 1, new Put("a", "1"), 2);
    write(2, 3, new CompareAndPut("a", 0, "2"), 3);

    assertViolation("compared with");
  }

  @Test
  void compareWronglyFailed_isDetected() {
    write(0, 1, new Put("a", "1"), 2);
    Operation refused =
        new Operation("w", 2, 3, new CompareAndPut("a", 2, "2"), Outcome.Completed.unchanged(2));
    history.add(refused);

    assertViolation("compared with");
  }

  @Test
  void phantomChange_isDetected() {
    committed.add(2, List.of(Change.put("a", "from nowhere")));

    assertViolation("no operation explains");
  }

  @Test
  void phantomChange_alongsideRequestedOne_isDetected() {
    committed.add(2, List.of(Change.put("a", "1"), Change.put("b", "from nowhere")));
    history.add(new Operation("w", 0, 1, new Put("a", "1"), Outcome.Completed.write(2)));

    assertViolation("does not match revision 2");
  }

  @Test
  void deleteAppliedAsPut_isDetected() {
    write(0, 1, new Put("a", "1"), 2);
    history.add(new Operation("w", 2, 3, new Delete("a"), Outcome.Completed.write(3)));
    committed.add(3, List.of(Change.put("a", "from nowhere")));

    assertViolation("does not match revision 3");
  }

  @Test
  void compareWithUnknownOutcome_wronglyApplied_isDetected() {
    write(0, 1, new Put("a", "1"), 2);
    history.add(new Operation("w", 2, 3, new CompareAndPut("a", 0, "2"), UNKNOWN));
    committed.add(3, List.of(Change.put("a", "2")));

    assertViolation("compared with");
  }

  @Test
  void deletesWithUnknownOutcome_inAnyOrder_areMatchedByTime() {
    write(0, 1, new Put("a", "1"), 2);
    history.add(new Operation("late", 100, 101, new Delete("a"), UNKNOWN));
    history.add(new Operation("early", 2, 3, new Delete("a"), UNKNOWN));
    committed.add(3, List.of(Change.delete("a")));
    read(50, 51, 3);

    assertThat(LinearizabilityChecker.violations(history, committed)).isEmpty();
  }

  @Test
  void serializableReadOfFutureRevision_isDetected() {
    committed.add(2, List.of(Change.put("a", "1")));
    Outcome shown = new Outcome.Completed(2, false, List.of(keyValue("a", "1", 2, 2, 1)));
    history.add(new Operation("r", 0, 1, new Range("a", "b", true), shown));
    history.add(new Operation("w", 5, 6, new Put("a", "1"), Outcome.Completed.write(2)));

    assertViolation("was invoked after it returned");
  }

  @Test
  void revisionGap_isDetected() {
    write(0, 1, new Put("a", "1"), 2);
    write(2, 3, new Put("a", "2"), 4);

    assertViolation("is missing");
  }

  @Test
  void deleteReportsNonexistentKey_isDetected() {
    write(0, 1, new Put("b", "1"), 2);
    write(2, 3, new Delete("a"), 3);

    assertViolation("found Optional.empty");
  }

  @Test
  void txnSplitAcrossRevisions_isDetected() {
    PutAll both = new PutAll(List.of(Change.put("a", "1"), Change.put("b", "2")));
    history.add(new Operation("w", 0, 1, both, Outcome.Completed.write(2)));
    committed.add(2, List.of(Change.put("a", "1"))).add(3, List.of(Change.put("b", "2")));

    assertViolation("does not match revision 2");
    assertViolation("no operation explains revision 3");
  }

  @Test
  void leaseExpiry_needsNoRequest_butCannotSpanTwoLeases() {
    LeaseRecord one = new LeaseRecord(7, 10, List.of("a", "b"));
    LeaseRecord other = new LeaseRecord(8, 10, List.of("c"));
    write(0, 1, new Put("a", "1"), 2);
    write(2, 3, new Put("b", "2"), 3);
    write(4, 5, new Put("c", "3"), 4);
    committed.add(5, List.of(Change.delete("a"), Change.delete("b")));
    assertThat(LinearizabilityChecker.violations(history, committed, List.of(one, other)))
        .isEmpty();
    committed.add(5, List.of(Change.delete("a"), Change.delete("c")));
    assertThat(LinearizabilityChecker.violations(history, committed, List.of(one, other)))
        .singleElement()
        .asString()
        .contains("no operation explains revision 5");
  }

  @Test
  void historicalRead_mustMatchStateAtThatRevision() {
    write(0, 1, new Put("a", "1"), 2);
    write(2, 3, new Put("a", "2"), 3);
    Request past = new HistoricalRange("a", "b", 2);
    List<ObservedKeyValue> then = List.of(keyValue("a", "1", 2, 2, 1));
    history.add(new Operation("r", 4, 5, past, new Outcome.Completed(3, false, then)));
    assertThat(LinearizabilityChecker.violations(history, committed)).isEmpty();
    List<ObservedKeyValue> now = List.of(keyValue("a", "2", 2, 3, 2));
    history.add(new Operation("r", 6, 7, past, new Outcome.Completed(3, false, now)));
    assertThat(LinearizabilityChecker.violations(history, committed))
        .singleElement()
        .asString()
        .startsWith("wrong state");
  }

  private void write(long invoked, long returned, Request.Write request, long revision) {
    history.add(new Operation("w", invoked, returned, request, Outcome.Completed.write(revision)));
    committed.add(revision, request.changes());
  }

  private void read(long invoked, long returned, long revision, ObservedKeyValue... kvs) {
    Outcome shown = new Outcome.Completed(revision, false, List.of(kvs));
    history.add(new Operation("r", invoked, returned, new Range("a", "b", false), shown));
  }

  private static ObservedKeyValue keyValue(
      String key, String value, long created, long modified, long version) {
    return new ObservedKeyValue(key, value, created, modified, version);
  }

  private void assertViolation(String text) {
    assertThat(LinearizabilityChecker.violations(history, committed))
        .anySatisfy(violation -> assertThat(violation).contains(text));
  }

  /// Executes each request at a single instant between its invocation and its return, like a
  /// linearizable store. Many requests are in flight concurrently.
  private static final class CorrectStore {
    final List<Operation> history = new ArrayList<>();
    final CommittedHistory committed = new CommittedHistory();
    private final SplittableRandom random;
    private final NavigableMap<String, ObservedKeyValue> keys = new TreeMap<>();
    private long revision = 1;

    CorrectStore(SplittableRandom random) {
      this.random = random;
    }

    void run(int operations) {
      for (int i = 0; i < operations; i++) {
        long instant = 100L * i + 50;
        long invoked = instant - random.nextInt(1, 800);
        long returned = instant + random.nextInt(1, 800);
        Request request = randomRequest(i);
        Outcome outcome = random.nextInt(10) == 0 ? reject() : execute(request);
        history.add(new Operation("c", invoked, returned, request, outcome));
      }
    }

    private static Outcome reject() {
      return REJECTED;
    }

    private Request randomRequest(int number) {
      String key = "k" + random.nextInt(4);
      return switch (random.nextInt(6)) {
        case 0 -> new Put(key, "v" + number);
        case 2 ->
            new PutAll(List.of(Change.put("k1", "v" + number), Change.put("k3", "w" + number)));
        case 1 -> new Delete(key);
        case 3 -> {
          ObservedKeyValue pair = keys.get(key);
          long modRevision = pair == null ? 0 : pair.modRevision();
          yield new CompareAndPut(key, modRevision + random.nextInt(2), "v" + number);
        }
        default -> new Range("k1", "k3", false);
      };
    }

    private Outcome execute(Request request) {
      boolean isResponseLost = request instanceof Request.Write && random.nextInt(10) == 0;
      Outcome outcome =
          switch (request) {
            case Put put -> putAll(put.changes());
            case PutAll(var changes) -> putAll(changes);
            case CompareAndPut put -> {
              ObservedKeyValue pair = keys.get(put.key());
              yield put.expectedModRevision() == (pair == null ? 0 : pair.modRevision())
                  ? putAll(put.changes())
                  : Outcome.Completed.unchanged(revision);
            }
            case Delete(var key) -> {
              if (keys.remove(key) == null) {
                yield Outcome.Completed.unchanged(revision);
              }
              committed.add(++revision, List.of(Change.delete(key)));
              yield Outcome.Completed.write(revision);
            }
            case HistoricalRange _ -> throw new AssertionError("not drawn");
            case Range(var from, var to, _) ->
                new Outcome.Completed(revision, false, List.copyOf(keys.subMap(from, to).values()));
          };
      return isResponseLost ? UNKNOWN : outcome;
    }

    private Outcome putAll(List<Change> changes) {
      committed.add(++revision, changes);
      for (Change change : changes) {
        String key = change.key();
        ObservedKeyValue before = keys.get(key);
        long created = before == null ? revision : before.createRevision();
        long version = before == null ? 1 : before.version() + 1;
        keys.put(
            key,
            new ObservedKeyValue(key, change.value().orElseThrow(), created, revision, version));
      }
      return Outcome.Completed.write(revision);
    }
  }
}
