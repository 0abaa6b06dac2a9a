package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The objects of one history, and what can be restored from them. It works from a listing of their
/// names, and never reads an object. Immutable.
///
/// **The problem.** A restore needs a base, and every change from there to the requested revision.
/// No manifest says which objects those are, and a listing can be untidy: objects get lost or
/// truncated, two leaders can upload overlapping segments, and a clone of the cluster can add
/// objects from another history.
///
/// **The idea.** Each segment's name includes the ID of its parent, so the segments form linked
/// lists, like commits in Git. To [plan][#plan] a restore, take the newest base at or before the
/// revision, find a segment that contains the revision, and follow the parent links backward. If
/// they reach the base, the segments on the way are the plan. If a link is missing, the plan fails,
/// so changes are never skipped silently. Bases and segments are written independently, so a base
/// can fall in the middle of a segment.
///
/// **An example.** In this timeline, `s0` has been pruned, and `s4` has been lost:
///
/// ```
/// object  revisions     parent
/// B1      100                     a base
/// s1      101 to 110    s0
/// B2      115                     a base
/// s2      111 to 120    s1
/// s3      121 to 130    s2
/// m1      none, at 130  s3        metadata-only: a user was deleted
/// s5      141 to 150    s4
/// B3      150                     a base
/// s6      151 to 160    s5
/// ```
///
/// Its [spans][#spans] are 100 to 130, and 150 to 160. These are some of its plans:
///
/// ```
/// point   plan
/// 105     B1, s1           the replay stops in the middle of s1
/// 125     B2, s2, s3       the replay skips 111 to 115, which B2 has
/// 130     B2, s2, s3       the user still exists
/// 130+1   B2, s2, s3, m1   the user is gone
/// 145     B3               works only if B3 still has the history of 145
/// 160     B3, s6           s4 is not needed
/// ```
///
/// **Merged segments** ([SegmentWriter]) are a second path to the state in which a small segment
/// ends. If a segment's parent is lost, another one that ends at the same revision and log index
/// takes its place.
///
/// **Branches.** A cluster and its clone can both write to a directory until one of them notices.
/// [#listAll] splits such a directory into one timeline for each history, by comparing the objects'
/// [log positions][LogPosition].
///
/// Anyone who can write to the archive can forge any number of names, so planning must not take
/// time that is quadratic in the size of a listing.
public final class Timeline {
  /// The number of listed objects that would fill the heap, at about 512 bytes each.
  static final int MAX_OBJECTS =
      (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 512);

  /// Splits an object's full name into its timeline's directory and its name within that. The
  /// directory consists of an optional member, the incarnation, and a suffix for every timeline but
  /// the incarnation's first.
  private static final Pattern OBJECT =
      Pattern.compile(
          "((?:[^/]+/)?[0-9a-f]{16}(?:\\.\\d{1,9}-[0-9a-f]{8})?)/((?:bases|changes)/[^/]+)");

  /// The order of history, in which every segment comes after its parent. Revision and log index do
  /// not suffice for that, because a metadata-only segment can share both with its parent. A merged
  /// segment comes after the small one that it ends with.
  private static final Comparator<ArchiveObject> ORDER =
      Comparator.comparingLong(ArchiveObject::revision)
          .thenComparingLong(it -> it.position().index())
          .thenComparing(it -> it instanceof Segment segment && segment.isMetadataOnly())
          .thenComparingLong(ArchiveObject::timeMillis)
          .thenComparingLong(
              it -> it instanceof Segment segment ? -segment.start().index() : Long.MIN_VALUE);

  private final String directory;

  /// Empty, or a suffix such as `~2` if this is a further history in the same directory.
  private final String branch;

  /// All objects, in [#ORDER]. The fields below have only the usable ones.
  private final List<Listed> listing;

  private final List<Base> bases = new ArrayList<>();
  private final List<Segment> segments = new ArrayList<>();
  private final Map<Segment, Segment> parents = new HashMap<>();

  /// An object in a listing.
  ///
  /// @param isUsable false if the object counts as missing, because its size differs from the one
  ///   in its name. The writer also counts an object in cold storage as missing
  record Listed(ArchiveObject object, boolean isUsable) {
    static Optional<Listed> parse(String name, long bytes) {
      return ArchiveObject.parse(name).map(it -> new Listed(it, it.content().bytes() == bytes));
    }
  }

  /// A state that can be restored. A revision alone does not identify one, because leases, users,
  /// and roles change without creating a revision. The point `130+2` is revision 130 with the first
  /// two [metadata-only][Segment#isMetadataOnly] segments that follow it.
  ///
  /// @param metadataSegments how many of the metadata-only segments at `revision` are included
  public record Point(long revision, int metadataSegments) {
    @Override
    public String toString() {
      return metadataSegments == 0 ? Long.toString(revision) : revision + "+" + metadataSegments;
    }
  }

  /// The objects from which to restore a point.
  ///
  /// @param base the backup to load. It is later than the point only if no chain leads there, in
  ///   which case the point has to come from the history in the backup
  /// @param segments the segments to replay, in order. The first can begin before the base, and the
  ///   last can end after the point
  public record Plan(Timeline timeline, Base base, List<Segment> segments, Point point) {
    public long revision() {
      return point.revision();
    }

    Stream<ArchiveObject> objects() {
      return Stream.concat(Stream.of(base), segments.stream());
    }

    Stream<ArchiveObject.Content> contents() {
      return objects().map(ArchiveObject::content);
    }

    /// Returns a plan from the same base to the same point that does not need `damaged`, if other
    /// segments have its changes.
    Optional<Plan> avoiding(Segment damaged) {
      Timeline rest = timeline.without(damaged);
      // Without one of the revision's metadata-only segments, the point would mean another state.
      return damaged.isMetadataOnly() && damaged.revision() == revision()
          ? Optional.empty()
          : rest.findChain(base, point).map(chain -> new Plan(rest, base, chain, point));
    }

    /// Returns whether every segment follows the very parent that it names.
    private boolean hasAllParents() {
      return IntStream.range(1, segments.size())
          .allMatch(i -> segments.get(i).start().parent().equals(segments.get(i - 1).id()));
    }

    /// Returns the size of the objects before compression.
    public long bytes() {
      return contents().mapToLong(ArchiveObject.Content::rawBytes).sum();
    }
  }

  /// A range of consecutive revisions that can all be restored, from the revision of `first` to
  /// that of `last`.
  public record Span(Base first, ArchiveObject last) {}

  /// @param directory without a final slash
  Timeline(String directory, Collection<Listed> listing) {
    this(directory, "", listing);
  }

  private Timeline(String directory, String branch, Collection<Listed> listing) {
    this.directory = directory;
    this.branch = branch;
    this.listing = listing.stream().sorted(Comparator.comparing(Listed::object, ORDER)).toList();
    Map<String, Segment> earlier = new HashMap<>();
    Map<Long, Segment> endingAt = new HashMap<>();
    for (ArchiveObject object :
        this.listing.stream().filter(Listed::isUsable).map(Listed::object).toList()) {
      switch (object) {
        case Base base -> bases.add(base);
        case Segment segment -> {
          segments.add(segment);
          Segment parent = earlier.get(segment.start().parent());
          Segment substitute = endingAt.get(segment.afterRevision());
          if (parent != null && parent.revision() == segment.afterRevision()) {
            parents.put(segment, parent);
          } else if (substitute != null && endsLikeParentOf(segment, substitute)) {
            parents.put(segment, substitute);
          }
          earlier.put(segment.id(), segment);
          if (!segment.isMetadataOnly()) {
            endingAt.put(segment.revision(), segment);
          }
        }
      }
    }
  }

  private static boolean endsLikeParentOf(Segment child, Segment other) {
    return !child.startsChain()
        && other.position().index() == child.start().index()
        && !other.position().conflictsWith(child.position());
  }

  /// Lists the whole archive, and returns its timelines in the order of their directories. A
  /// directory with several histories yields one timeline for each.
  ///
  /// @throws ArchiveException if the objects would not fit in the heap
  public static List<Timeline> listAll(ObjectStore store) throws IOException {
    return listAll(store, MAX_OBJECTS / 4 * 3);
  }

  static List<Timeline> listAll(ObjectStore store, int maxObjects) throws IOException {
    AtomicInteger count = new AtomicInteger();
    Map<String, List<Listed>> objects = new TreeMap<>();
    store.scan(
        "",
        "",
        item -> {
          Matcher name = OBJECT.matcher(item.name());
          // A longer prefix in a bucket belongs to another archive.
          if (name.matches() && (store.directory().isPresent() || !name.group(1).contains("/"))) {
            Optional<Listed> listed = Listed.parse(name.group(2), item.bytes());
            if (listed.isPresent() && count.incrementAndGet() > maxObjects) {
              throw new ArchiveException(
                  "%s has more than the %d objects that fit in the heap; run the command with a larger one"
                      .formatted(store, maxObjects));
            }
            listed.ifPresent(
                it -> objects.computeIfAbsent(name.group(1), key -> new ArrayList<>()).add(it));
          }
          return true;
        });
    List<Timeline> timelines = new ArrayList<>();
    // Branches repeat their common past, and each repetition counts toward the limit.
    int spare = maxObjects - count.get();
    for (var entry : objects.entrySet()) {
      List<Timeline> branches =
          new Timeline(entry.getKey(), entry.getValue()).branches(spare + entry.getValue().size());
      spare += entry.getValue().size() - branches.stream().mapToInt(it -> it.listing.size()).sum();
      timelines.addAll(branches);
    }
    return timelines;
  }

  /// Splits this listing into histories. There is more than one only if two clusters wrote to the
  /// directory before they noticed each other.
  ///
  /// The last object that is in no branch yet becomes the tip of a new one, which gets every object
  /// that is consistent with it. For example, if a cluster wrote `a` and `b`, was cloned, and then
  /// wrote `c` and `e` while the clone wrote `d`, the branches are `a b c e` and `a b d`. The one
  /// that reaches the highest revision keeps the directory's name, and the others get `~2`, `~3`,
  /// and so on.
  ///
  /// @throws ArchiveException if the branches have more than `maxObjects` together
  private List<Timeline> branches(int maxObjects) throws ArchiveException {
    int objects = 0;
    List<Timeline> branches = new ArrayList<>();
    Set<ArchiveObject> assigned = new HashSet<>();
    for (Listed tip : listing.reversed()) {
      if (!assigned.contains(tip.object())) {
        List<Listed> history = historyOf(tip.object());
        history.forEach(listed -> assigned.add(listed.object()));
        objects += history.size();
        if (objects > maxObjects) {
          throw new ArchiveException(
              "too many objects contradict each other to fit in the heap, such as %s; run the command with a larger one"
                  .formatted(pathOf(tip.object())));
        }
        branches.add(
            new Timeline(
                directory, branches.isEmpty() ? "" : "~" + (branches.size() + 1), history));
      }
    }
    return branches;
  }

  /// Returns the objects that are consistent with `tip` and with each other, newest first. Of two
  /// objects that contradict each other but not `tip`, the later one is kept.
  private List<Listed> historyOf(ArchiveObject tip) {
    TermEnds termEnds = new TermEnds();
    termEnds.add(tip.position());
    List<Listed> history = new ArrayList<>();
    for (Listed listed : listing.reversed()) {
      if (!termEnds.conflictsWith(listed.object().position())) {
        termEnds.add(listed.object().position());
        history.add(listed);
      }
    }
    return history;
  }

  /// Summarizes the positions of one history as the last known position in each term, so that a new
  /// position does not have to be compared with every other. Terms follow each other in the log, so
  /// a position that is consistent with its own term and the two adjacent ones is consistent with
  /// all of them.
  private static final class TermEnds {
    private final NavigableMap<Long, LogPosition> byTerm = new TreeMap<>();

    void add(LogPosition position) {
      byTerm.merge(
          position.term(),
          position,
          (one, other) ->
              new LogPosition(
                  one.term(),
                  one.termStart(),
                  one.termChecksum() != 0 ? one.termChecksum() : other.termChecksum(),
                  Math.max(one.index(), other.index())));
    }

    boolean conflictsWith(LogPosition position) {
      long term = position.term();
      return Stream.of(byTerm.lowerEntry(term), byTerm.floorEntry(term), byTerm.higherEntry(term))
          .anyMatch(end -> end != null && position.conflictsWith(end.getValue()));
    }
  }

  /// Returns whether no object contradicts the one before it, in which case the listing shows no
  /// sign of a second cluster.
  boolean isLinear() {
    List<LogPosition> positions = listing.stream().map(it -> it.object().position()).toList();
    return IntStream.range(1, positions.size())
        .noneMatch(i -> positions.get(i).conflictsWith(positions.get(i - 1)));
  }

  /// Returns whether two members' copies of a timeline were written by different clusters. They
  /// were if their positions contradict each other, or if their latest bases come from the same
  /// member ID, which means that a clone of that member runs under another name.
  public boolean conflictsWith(Timeline other) {
    if (!bases.isEmpty()
        && !other.bases.isEmpty()
        && bases.getLast().memberId() == other.bases.getLast().memberId()) {
      return true;
    }
    Timeline both =
        new Timeline(directory, Stream.concat(listing.stream(), other.listing.stream()).toList());
    return !both.listing.isEmpty()
        && both.historyOf(both.listing.getLast().object()).size() < both.listing.size();
  }

  /// Returns whether any cluster has written to the store.
  public static boolean anyExists(ObjectStore store) throws IOException {
    return store.directory().isPresent()
        ? !store.scan("", "", item -> !isObject(item))
        : !store.scanDirectories(name -> !name.matches("[0-9a-f]{16}.*"));
  }

  private static boolean isObject(ObjectStore.Item item) {
    return OBJECT.matcher(item.name()).matches();
  }

  String directory() {
    return directory;
  }

  /// Returns the [#name], preceded by the member's subdirectory if the archive is a directory.
  public String fullName() {
    return directory + branch;
  }

  /// Returns the name by which an operator selects this timeline: the incarnation, a suffix such as
  /// `.2-5e1f03bc` unless this is its first timeline, and a suffix such as `~2` for a branch.
  public String name() {
    return directory.substring(directory.lastIndexOf('/') + 1) + branch;
  }

  String incarnation() {
    return name().split("[.~]", -1)[0];
  }

  /// Returns an object's name in the store.
  public String pathOf(ArchiveObject object) {
    return directory + "/" + object.name();
  }

  public List<Base> bases() {
    return Collections.unmodifiableList(bases);
  }

  public List<Segment> segments() {
    return Collections.unmodifiableList(segments);
  }

  /// Returns the highest revision of any object, whether or not it can be restored.
  public long lastRevision() {
    return listing.isEmpty() ? 0 : listing.getLast().object().revision();
  }

  /// Returns the highest log index of any usable object, or 0.
  public long lastIndex() {
    return listing.stream()
        .filter(Listed::isUsable)
        .mapToLong(it -> it.object().position().index())
        .max()
        .orElse(0);
  }

  /// Returns all objects, even the truncated ones, in order.
  public List<ArchiveObject> objects() {
    return listing.stream().map(Listed::object).toList();
  }

  /// Returns the objects that count as missing, because their size differs from that in their name.
  public List<ArchiveObject> truncated() {
    return listing.stream().filter(it -> !it.isUsable()).map(Listed::object).toList();
  }

  /// Returns this timeline without an object that has turned out to be unusable.
  Timeline without(ArchiveObject unusable) {
    return new Timeline(
        directory, branch, listing.stream().filter(it -> !it.object().equals(unusable)).toList());
  }

  /// Returns this timeline with some objects counted as missing, although they are still listed.
  Timeline withUnusable(Predicate<ArchiveObject> isUnusable) {
    return new Timeline(
        directory,
        branch,
        listing.stream()
            .map(it -> isUnusable.test(it.object()) ? new Listed(it.object(), false) : it)
            .toList());
  }

  /// Returns the ranges of revisions that can be restored, oldest first, with a gap between any
  /// two.
  ///
  /// The first pass finds the revision at which each chain starts, and its last segment. The second
  /// extends each base to the end of the furthest-reaching chain that starts at or before it, and
  /// merges the ranges that overlap.
  public List<Span> spans() {
    Map<String, Long> chainStarts = new TreeMap<>();
    NavigableMap<Long, Segment> lastByStart = new TreeMap<>();
    for (Segment segment : segments) { // a parent sorts before its children
      long start =
          parentOf(segment)
              .map(parent -> chainStarts.get(parent.id()))
              .orElse(segment.afterRevision());
      chainStarts.put(segment.id(), start);
      lastByStart.put(start, segment);
    }
    List<Span> spans = new ArrayList<>();
    Segment furthest = null; // the end of the longest chain that starts no later than the base
    for (Base base : bases) {
      while (!lastByStart.isEmpty() && lastByStart.firstKey() <= base.revision()) {
        Segment end = lastByStart.pollFirstEntry().getValue();
        furthest = furthest == null || end.revision() > furthest.revision() ? end : furthest;
      }
      ArchiveObject last =
          furthest != null && furthest.revision() > base.revision() ? furthest : base;
      if (spans.isEmpty() || spans.getLast().last().revision() < base.revision()) {
        spans.add(new Span(base, last));
      } else if (spans.getLast().last().revision() < last.revision()) {
        spans.add(new Span(spans.removeLast().first(), last));
      }
    }
    return spans;
  }

  private Optional<Segment> parentOf(Segment segment) {
    return Optional.ofNullable(parents.get(segment));
  }

  /// Returns the highest revision that can be restored, or 0.
  public long lastRestorableRevision() {
    List<Span> spans = spans();
    return spans.isEmpty() ? 0 : spans.getLast().last().revision();
  }

  /// Returns the point that includes all metadata-only segments at a revision.
  public Point endOf(long revision) {
    return new Point(revision, metadataSegmentsAt(revision).size());
  }

  /// Returns the objects that record changes to leases and users at a revision, in order. Those are
  /// normally its metadata-only segments. In a timeline that has only bases, the second and later
  /// bases at that revision take their place.
  List<? extends ArchiveObject> metadataSegmentsAt(long revision) {
    return segments.isEmpty()
        ? basesAt(revision).stream().skip(1).toList()
        : segments.stream().filter(it -> it.revision() == revision && it.isMetadataOnly()).toList();
  }

  private List<Base> basesAt(long revision) {
    return bases.stream().filter(base -> base.revision() == revision).toList();
  }

  /// Returns the plan for the timeline's latest point, or empty if a link in its chain is lost. The
  /// writer has to repair that even if there is a substitute, which is then the only copy.
  Optional<Plan> planLatest() {
    try {
      return Optional.of(plan(lastRevision(), endOf(lastRevision()))).filter(Plan::hasAllParents);
    } catch (ArchiveException e) {
      return Optional.empty();
    }
  }

  /// Returns the objects from which to restore `point`. It tries these in order:
  ///
  /// 1. In a timeline without segments, the base that was taken at that point.
  /// 2. If the point leaves out some of its revision's metadata-only segments, the newest base
  ///    *before* that revision, with a chain. A base at the revision itself may already contain the
  ///    changes to leave out, such as the deletion of a user, so the first of those is only the
  ///    second choice.
  /// 3. The newest base at or before `from`, with a chain.
  /// 4. The first base after the point. A backup includes the history since its last compaction,
  ///    which may reach back far enough. The name does not show that, so this plan can still fail
  ///    when it is carried out.
  ///
  /// @param from the earliest revision that the caller needs to read in the restored store. It is
  ///   the point's revision for an ordinary restore, and an earlier one for a query of the history
  /// @throws ArchiveException if there is no plan, with a message that says why
  public Plan plan(long from, Point point) throws ArchiveException {
    long revision = point.revision();
    Point end = endOf(revision);
    if (revision < 1) {
      throw unreachable(revision);
    }
    if (point.metadataSegments() > end.metadataSegments()) {
      throw new ArchiveException("%s has %s, but not %s".formatted(directory, end, point));
    }
    if (segments.isEmpty() && from == revision && !basesAt(revision).isEmpty()) {
      return new Plan(this, basesAt(revision).get(point.metadataSegments()), List.of(), point);
    }
    List<Base> candidates = new ArrayList<>();
    if (!point.equals(end)) {
      newestBase(Math.min(from, revision - 1)).ifPresent(candidates::add);
      bases.stream()
          .filter(base -> base.revision() == revision && from == revision)
          .limit(1)
          .forEach(candidates::add);
    }
    newestBase(from).ifPresent(candidates::add);
    if (point.metadataSegments() > 0 && !point.equals(end)) {
      // A base that has reached the first segment to leave out already contains its changes.
      long excludedIndex =
          metadataSegmentsAt(revision).get(point.metadataSegments()).position().index();
      candidates.removeIf(base -> base.position().index() >= excludedIndex);
      if (candidates.isEmpty()) {
        throw new ArchiveException("%s starts after %s".formatted(directory, point));
      }
    }
    for (Base base : candidates) {
      Optional<List<Segment>> chain = findChain(base, point);
      if (chain.isPresent() || (base.revision() == revision && point.metadataSegments() == 0)) {
        return new Plan(this, base, chain.orElse(List.of()), point);
      }
    }
    // No chain leads to the point, so fall back to the history in a later base.
    return bases.stream()
        .filter(
            base -> base.revision() > revision && from == revision && point.metadataSegments() == 0)
        .findFirst()
        .map(base -> new Plan(this, base, List.of(), point))
        .orElseThrow(() -> unreachable(revision));
  }

  private Optional<Base> newestBase(long maxRevision) {
    return bases.reversed().stream().filter(base -> base.revision() <= maxRevision).findFirst();
  }

  /// Returns the segments that lead from `base` to `point`, or empty if there is no unbroken chain.
  ///
  /// If the point includes metadata-only segments, the chain must end with the last of them.
  /// Otherwise, it can end with any segment that contains the revision, of which there can be
  /// several after a change of leader. Those that end exactly at the revision are tried first,
  /// because only they can have its leases and users.
  private Optional<List<Segment>> findChain(Base base, Point point) {
    long revision = point.revision();
    Stream<Segment> ends =
        point.metadataSegments() > 0
                && metadataSegmentsAt(revision).get(point.metadataSegments() - 1)
                    instanceof Segment last
            ? Stream.of(last)
            : Stream.concat(
                segments.reversed().stream()
                    .filter(it -> it.revision() == revision && !it.isMetadataOnly()),
                segments.stream()
                    .filter(it -> it.afterRevision() < revision && revision < it.revision()));
    Set<Segment> tried = new HashSet<>();
    return ends.flatMap(end -> chainTo(end, base, tried).stream()).findFirst();
  }

  /// Follows the parent links from `end` back to `base`, and returns the segments on the way,
  /// oldest first. Returns an empty list if the base already has everything in `end`, and no list
  /// if a segment is missing.
  ///
  /// The base is reached when a segment starts at or before it. At equal revisions, the log index
  /// decides, because leases and users may have changed in between.
  ///
  /// @param tried the segments that earlier, failed attempts have visited. This attempt adds its
  ///   own, so a broken chain is followed only once, however many forged segments continue it
  private Optional<List<Segment>> chainTo(Segment end, Base base, Set<Segment> tried) {
    long baseIndex = base.position().index();
    Deque<Segment> chain = new ArrayDeque<>();
    for (Segment next = end;
        next.position().index() > baseIndex || next.revision() > base.revision(); ) {
      if (next.position().index() <= baseIndex) {
        // A later revision at an earlier index can only come from another history.
        return Optional.empty();
      }
      if (!tried.add(next)) {
        return Optional.empty();
      }
      chain.addFirst(next);
      if (next.afterRevision() < base.revision()
          || (next.afterRevision() == base.revision() && next.start().index() <= baseIndex)) {
        break;
      }
      Optional<Segment> parent = parentOf(next);
      if (parent.isEmpty()) {
        return Optional.empty();
      }
      next = parent.get();
    }
    return Optional.of(List.copyOf(chain));
  }

  /// Returns the error for a revision that cannot be restored. It names the cause and, if there is
  /// one, the last earlier revision that can be.
  ArchiveException unreachable(long revision) {
    Optional<Span> before =
        spans().reversed().stream().filter(span -> span.first().revision() <= revision).findFirst();
    if (before.isEmpty()) {
      return new ArchiveException(
          bases.isEmpty()
              ? directory + " has no base backup"
              : "%s starts at revision %d".formatted(directory, bases.getFirst().revision()));
    }
    long lastGood = Math.min(revision, before.get().last().revision());
    return new ArchiveException(explainGap(lastGood), lastGood);
  }

  /// Describes why the revision after `lastGood`, the end of a span, cannot be restored.
  public String explainGap(long lastGood) {
    Optional<Segment> next =
        segments.stream().filter(segment -> segment.revision() > lastGood).findFirst();
    if (next.isEmpty()) {
      return "%s has no changes after revision %d".formatted(directory, lastGood);
    }
    return next.get().startsChain()
        ? "the changes after revision %d were never archived".formatted(lastGood)
        : "%s/%s-*-%s* is missing or truncated"
            .formatted(
                directory,
                Segment.namePrefix(next.get().afterRevision()),
                next.get().start().parent());
  }
}
