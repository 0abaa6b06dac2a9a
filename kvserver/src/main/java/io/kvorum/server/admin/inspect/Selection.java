package io.kvorum.server.admin.inspect;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.VersionChain;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.replica.kv.RequestValidator.ValidationError;
import io.kvorum.server.rpc.GrpcErrors;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The keys and changes that History, Diff, and Rollback work on (spec/admin.md §4.1). Immutable.
final class Selection {
  private static final int MAX_PATTERNS = 256;
  private static final int MAX_GLOB_BYTES = 1024;

  private final KeySelector selector;
  private final List<Glob> globs;
  private final List<KeyRange> ranges;

  /// The revisions `(after, last]`.
  record Interval(long after, long last) {}

  /// @throws io.grpc.StatusRuntimeException if the selector is invalid
  Selection(KeySelector selector) {
    int count = selector.getKeysCount() + selector.getPrefixesCount() + selector.getGlobsCount();
    if (count < 1 || count > MAX_PATTERNS) {
      throw Scan.invalid(
          "the selector must have 1 to %d keys, prefixes, and globs".formatted(MAX_PATTERNS));
    }
    if (selector.getKeysList().contains(ByteString.EMPTY)) {
      throw GrpcErrors.toStatus(ValidationError.EMPTY_KEY).asRuntimeException();
    }
    if (selector.getGlobsList().stream().mapToLong(ByteString::size).sum() > MAX_GLOB_BYTES) {
      throw Scan.invalid("the globs have more than %d bytes".formatted(MAX_GLOB_BYTES));
    }
    this.selector = selector;
    this.globs = selector.getGlobsList().stream().map(Glob::new).toList();
    List<KeyRange> all = new ArrayList<>();
    selector.getKeysList().forEach(key -> all.add(KeyRange.single(key)));
    selector.getPrefixesList().forEach(prefix -> all.add(KeyRange.prefix(prefix)));
    globs.forEach(glob -> all.add(glob.range()));
    this.ranges = outermost(all);
  }

  /// Two of these ranges are either disjoint or nested, because each is a key or a prefix.
  private static List<KeyRange> outermost(List<KeyRange> all) {
    all.sort(Comparator.comparing(KeyRange::start, KEY_ORDER).thenComparing(KeyRange::isSingleKey));
    List<KeyRange> outermost = new ArrayList<>();
    for (KeyRange range : all) {
      if (outermost.isEmpty() || !outermost.getLast().contains(range.start())) {
        outermost.add(range);
      }
    }
    return List.copyOf(outermost);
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

  boolean contains(ByteString key) {
    return selector.getKeysList().contains(key)
        || selector.getPrefixesList().stream().anyMatch(key::startsWith)
        || globs.stream().anyMatch(glob -> glob.matches(key));
  }

  boolean contains(StoredVersion change) {
    return contains(change.key()) && !(onlyDeleted() && change.isLive()) && isByAuthor(change);
  }

  /// Returns the part of `interval` in which a key's selected changes were made, if the key is
  /// selected. With an author, that is the last of that principal's runs of consecutive changes.
  Optional<Interval> changesOf(VersionChain key, Interval interval) {
    if (!contains(key.key())) {
      return Optional.empty();
    }
    Optional<Interval> changes =
        selector.getAuthor().isEmpty() ? Optional.of(interval) : lastRun(key, interval);
    return changes.filter(run -> !onlyDeleted() || key.at(run.last()).isEmpty());
  }

  private Optional<Interval> lastRun(VersionChain key, Interval interval) {
    Optional<Interval> run = Optional.empty();
    for (Optional<StoredVersion> change = key.lastChangeAt(interval.last());
        change.isPresent() && change.get().modRevision() > interval.after();
        change = change.get().previous()) {
      long revision = change.get().modRevision();
      if (isByAuthor(change.get())) {
        run = Optional.of(new Interval(revision - 1, run.map(Interval::last).orElse(revision)));
      } else if (run.isPresent()) {
        break;
      }
    }
    return run;
  }

  private boolean isByAuthor(StoredVersion change) {
    return selector.getAuthor().isEmpty()
        || change.origin().filter(origin -> origin.user().equals(selector.getAuthor())).isPresent();
  }
}
