package io.kvorum.admin.inspect;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.VersionChain;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.KeySpan;
import io.kvorum.replica.kv.RequestValidator.ValidationError;
import io.kvorum.server.pipeline.GrpcErrors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The keys and changes that History, Diff, and Rollback work on (spec/admin.md §4.1).
///
/// A selector has two parts. Its keys, prefixes, globs, and namespaces select *keys*: a scan reads
/// the [#ranges], which may include other keys too, and tests each key with
/// [#contains(ByteString)]. Its author, revisions, and `only_deleted` then narrow down the
/// *changes* to those keys.
///
/// Not thread-safe, because it keeps count of the current step's work.
final class Selection {
  private static final int MAX_PATTERNS = 256;
  private static final int MAX_GLOB_BYTES = 1024;

  /// The byte comparisons that one step may spend on matching globs, estimated for each key as its
  /// length times that of the globs. The store's limits on a step count only what is read, so long
  /// keys and globs could otherwise make a step take seconds.
  private static final long MAX_STEP_COST = 8 << 20;

  /// The number of one key's versions that [#lastRun] reads before it fails the call. A step cannot
  /// end in the middle of a key, so this bounds how long it occupies its thread.
  private static final int MAX_SEARCHED_VERSIONS = 100_000;

  private static final ByteString REGISTRY = ByteString.copyFromUtf8("/registry/");

  private final KeySelector selector;
  private final List<KeyRange> spans;
  private final List<Glob> globs;
  private final List<KeyRange> ranges;
  private final long globBytes;
  private long stepCost;

  /// The revisions `(after, last]`.
  record Interval(long after, long last) {}

  /// @throws io.grpc.StatusRuntimeException if the selector is invalid
  Selection(KeySelector selector) {
    int count =
        selector.getKeysCount()
            + selector.getPrefixesCount()
            + selector.getSpansCount()
            + selector.getGlobsCount()
            + selector.getNamespacesCount();
    if (count < 1 || count > MAX_PATTERNS) {
      throw StoreScan.invalid(
          "the selector must have 1 to %d keys, prefixes, spans, globs, and namespaces"
              .formatted(MAX_PATTERNS));
    }
    if (selector.getKeysList().contains(ByteString.EMPTY)) {
      throw GrpcErrors.toStatus(ValidationError.EMPTY_KEY).asRuntimeException();
    }
    this.globBytes = selector.getGlobsList().stream().mapToLong(ByteString::size).sum();
    if (globBytes > MAX_GLOB_BYTES) {
      throw StoreScan.invalid("the globs have more than %d bytes".formatted(MAX_GLOB_BYTES));
    }
    for (int i = 1; i < selector.getRevisionsCount(); i++) {
      if (selector.getRevisions(i - 1) >= selector.getRevisions(i)) {
        throw StoreScan.invalid("the selector's revisions are not in ascending order");
      }
    }
    this.selector = selector;
    this.globs = selector.getGlobsList().stream().map(Glob::new).toList();
    this.spans = selector.getSpansList().stream().map(Selection::toRange).toList();
    List<KeyRange> all = new ArrayList<>(spans);
    selector.getKeysList().forEach(key -> all.add(KeyRange.single(key)));
    selector.getPrefixesList().forEach(prefix -> all.add(KeyRange.prefix(prefix)));
    globs.forEach(glob -> all.add(glob.range()));
    if (selector.getNamespacesCount() > 0) {
      all.add(KeyRange.prefix(REGISTRY));
    }
    this.ranges = union(all);
  }

  /// @throws io.grpc.StatusRuntimeException if the span cannot contain any key
  static KeyRange toRange(KeySpan span) {
    KeyRange range = KeyRange.of(span.getKey(), span.getRangeEnd());
    if (range.isEmpty()) {
      throw StoreScan.invalid("the range end must be greater than the key");
    }
    return range;
  }

  /// Sorts the ranges, and merges those that overlap. For example, the prefix `/a/`, the key
  /// `/a/b`, and the key `/c` become `/a/` and `/c`.
  private static List<KeyRange> union(List<KeyRange> all) {
    all.sort(Comparator.comparing(KeyRange::start, KEY_ORDER));
    List<KeyRange> union = new ArrayList<>();
    for (KeyRange range : all) {
      if (union.isEmpty() || !union.getLast().contains(range.start())) {
        union.add(range);
      } else if (union.getLast().end().filter(range::contains).isPresent()) {
        union.add(new KeyRange(union.removeLast().start(), range.end()));
      }
    }
    return List.copyOf(union);
  }

  /// Returns disjoint ranges, in key order, that have all selected keys and possibly others.
  List<KeyRange> ranges() {
    return ranges;
  }

  /// Returns the smallest range that covers the [#ranges].
  KeyRange span() {
    return new KeyRange(ranges.getFirst().start(), ranges.getLast().end());
  }

  boolean onlyDeleted() {
    return selector.getOnlyDeleted();
  }

  /// Returns true if the current step has enough budget left to match another key. Otherwise, it
  /// resets the budget for the next step and returns false, and the caller must end the step.
  boolean continuesStep() {
    boolean continues = stepCost < MAX_STEP_COST;
    stepCost = continues ? stepCost : 0;
    return continues;
  }

  boolean contains(ByteString key) {
    stepCost += globBytes * key.size();
    return selector.getKeysList().contains(key)
        || selector.getPrefixesList().stream().anyMatch(key::startsWith)
        || spans.stream().anyMatch(span -> span.contains(key))
        || globs.stream().anyMatch(glob -> glob.matches(key))
        || (selector.getNamespacesCount() > 0
            && namespaceOf(key).filter(selector.getNamespacesList()::contains).isPresent());
  }

  /// Returns the Kubernetes namespace that a key defines or belongs to, if any. The resource takes
  /// two segments for services, and for an API group, which has a dot in its name:
  ///
  /// ```
  /// /registry/namespaces/NS
  /// /registry/pods/NS/web
  /// /registry/services/specs/NS/web
  /// /registry/example.com/widgets/NS/web
  /// ```
  private static Optional<String> namespaceOf(ByteString key) {
    if (!key.startsWith(REGISTRY)) {
      return Optional.empty();
    }
    String[] path = key.substring(REGISTRY.size()).toStringUtf8().split("/", 5);
    if (path.length == 2 && path[0].equals("namespaces")) {
      return Optional.of(path[1]);
    }
    int resourceSegments = path[0].equals("services") || path[0].contains(".") ? 2 : 1;
    return path.length == resourceSegments + 2
        ? Optional.of(path[resourceSegments])
        : Optional.empty();
  }

  boolean contains(StoredVersion change) {
    return contains(change.key()) && !(onlyDeleted() && change.isLive()) && isSelected(change);
  }

  /// Returns the revisions to compare or undo for a key, or empty if the key is not selected.
  ///
  /// Normally, that is all of `interval`. If the selector has an author or revisions, it is only
  /// the last run of consecutive selected changes, because undoing an earlier run would also undo
  /// someone else's change. For example, with the author `ann` and the interval (10, 20]:
  ///
  /// ```
  /// revision   11    12    14    15    17
  /// author     ann   bob   ann   ann   bob     result: (13, 15]
  /// ```
  Optional<Interval> changesOf(VersionChain key, Interval interval) {
    if (!contains(key.key())) {
      return Optional.empty();
    }
    Optional<Interval> changes =
        selector.getAuthor().isEmpty() && selector.getRevisionsCount() == 0
            ? Optional.of(interval)
            : lastRun(key, interval);
    return changes.filter(run -> !onlyDeleted() || key.at(run.last()).isEmpty());
  }

  /// Walks a key's changes backward from the end of `interval`, skips those that are not selected,
  /// and then extends the run until it meets another one that is not.
  private Optional<Interval> lastRun(VersionChain key, Interval interval) {
    Optional<Interval> run = Optional.empty();
    int versions = 0;
    for (Optional<StoredVersion> change = key.lastChangeAt(interval.last());
        change.isPresent() && change.get().modRevision() > interval.after();
        change = change.get().previous()) {
      if (++versions > MAX_SEARCHED_VERSIONS) {
        throw Status.FAILED_PRECONDITION
            .withDescription(
                "kvorum: a key has too many changes to search for the author; select fewer keys or revisions")
            .asRuntimeException();
      }
      long revision = change.get().modRevision();
      if (isSelected(change.get())) {
        run = Optional.of(new Interval(revision - 1, run.map(Interval::last).orElse(revision)));
      } else if (run.isPresent()) {
        break;
      }
    }
    return run;
  }

  private boolean isSelected(StoredVersion change) {
    if (selector.getRevisionsCount() > 0
        && Collections.binarySearch(selector.getRevisionsList(), change.modRevision()) < 0) {
      return false;
    }
    return selector.getAuthor().isEmpty()
        || change.origin().filter(origin -> origin.user().equals(selector.getAuthor())).isPresent();
  }
}
