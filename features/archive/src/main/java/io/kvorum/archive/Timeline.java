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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The objects of one history, and what can be restored from them. It knows only their names.
/// Immutable.
public final class Timeline {
  /// The number of listed objects that would fill the heap, at about 512 bytes each.
  static final int MAX_OBJECTS =
      (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 512);

  /// An optional member, the incarnation, and a suffix if the timeline is not its first.
  private static final Pattern OBJECT =
      Pattern.compile(
          "((?:[^/]+/)?[0-9a-f]{16}(?:\\.\\d{1,9}-[0-9a-f]{8})?)/((?:bases|changes)/[^/]+)");

  /// A segment sorts after its parent. A metadata-only segment can have its parent's index.
  private static final Comparator<ArchiveObject> ORDER =
      Comparator.comparingLong(ArchiveObject::revision)
          .thenComparingLong(it -> it.position().index())
          .thenComparing(it -> it instanceof Segment segment && segment.isMetadataOnly())
          .thenComparingLong(ArchiveObject::timeMillis);

  private final String directory;
  private final String branch;
  private final List<Listed> listing;
  private final List<Base> bases = new ArrayList<>();
  private final List<Segment> segments = new ArrayList<>();
  private final Map<Segment, Segment> parents = new HashMap<>();

  /// An object in a listing.
  ///
  /// @param isUsable whether it has the size in its name
  record Listed(ArchiveObject object, boolean isUsable) {
    static Optional<Listed> parse(String name, long bytes) {
      return ArchiveObject.parse(name).map(it -> new Listed(it, it.content().bytes() == bytes));
    }
  }

  /// A state that can be restored. Leases and users change without a revision.
  ///
  /// @param metadataSegments how many of the [metadata-only][Segment#isMetadataOnly] segments at
  ///   `revision` it includes
  public record Point(long revision, int metadataSegments) {
    @Override
    public String toString() {
      return metadataSegments == 0 ? Long.toString(revision) : revision + "+" + metadataSegments;
    }
  }

  /// The objects to restore, of which the segments can extend beyond both revisions.
  public record Plan(Timeline timeline, Base base, List<Segment> segments, Point point) {
    public long revision() {
      return point.revision();
    }

    Stream<ArchiveObject.Content> contents() {
      return Stream.concat(Stream.of(base), segments.stream()).map(it -> it.content());
    }

    public long bytes() {
      return contents().mapToLong(ArchiveObject.Content::bytes).sum();
    }
  }

  /// Consecutive revisions that can all be restored.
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
    for (ArchiveObject object :
        this.listing.stream().filter(Listed::isUsable).map(Listed::object).toList()) {
      switch (object) {
        case Base base -> bases.add(base);
        case Segment segment -> {
          segments.add(segment);
          Segment parent = earlier.get(segment.start().parent());
          if (parent != null && parent.revision() == segment.afterRevision()) {
            parents.put(segment, parent);
          }
          earlier.put(segment.id(), segment);
        }
      }
    }
  }

  /// Lists the whole archive, and returns the timelines in order of their directories.
  ///
  /// @throws ArchiveException if they would not fit in the heap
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
    int spare = maxObjects - count.get();
    for (var entry : objects.entrySet()) {
      List<Timeline> branches =
          new Timeline(entry.getKey(), entry.getValue()).branches(spare + entry.getValue().size());
      spare += entry.getValue().size() - branches.stream().mapToInt(it -> it.listing.size()).sum();
      timelines.addAll(branches);
    }
    return timelines;
  }

  /// Separates what two clusters have written before they noticed each other. Each branch includes
  /// their common past, and all but the longest have a suffix.
  ///
  /// @throws ArchiveException if they have more than `maxObjects` together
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

  /// Returns the objects that are consistent with `tip` and with each other, preferring later ones.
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

  /// The last known position of each term in one history. Terms follow each other in the log, so a
  /// position that fits in with its own term and the adjacent ones fits in with all of them.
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

  /// Returns whether each object can be from the same history as the one before it.
  boolean isLinear() {
    List<LogPosition> positions = listing.stream().map(it -> it.object().position()).toList();
    return IntStream.range(1, positions.size())
        .noneMatch(i -> positions.get(i).conflictsWith(positions.get(i - 1)));
  }

  /// Returns whether two members' copies of a timeline have come from different clusters.
  public boolean conflictsWith(Timeline other) {
    if (!bases.isEmpty()
        && !other.bases.isEmpty()
        && bases.getLast().memberId() == other.bases.getLast().memberId()) {
      return true; // a clone under another name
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

  /// Returns the [#name], preceded by the member if each has its own copy.
  public String fullName() {
    return directory + branch;
  }

  /// Returns the incarnation, followed by a number if it has had an earlier timeline.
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

  /// Returns the highest log index of any object that is whole.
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

  /// Returns the objects that have another size than their names say, and count as missing.
  public List<ArchiveObject> truncated() {
    return listing.stream().filter(it -> !it.isUsable()).map(Listed::object).toList();
  }

  /// Returns this timeline without an object that has turned out to be unusable.
  Timeline without(ArchiveObject unusable) {
    return new Timeline(
        directory, branch, listing.stream().filter(it -> !it.object().equals(unusable)).toList());
  }

  /// Returns what can be restored, oldest first. Consecutive spans have a gap between them.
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

  /// Without segments, only further bases can record changes that have no revision.
  List<? extends ArchiveObject> metadataSegmentsAt(long revision) {
    return segments.isEmpty()
        ? basesAt(revision).stream().skip(1).toList()
        : segments.stream().filter(it -> it.revision() == revision && it.isMetadataOnly()).toList();
  }

  private List<Base> basesAt(long revision) {
    return bases.stream().filter(base -> base.revision() == revision).toList();
  }

  /// Returns how to restore the latest point, if that is possible.
  Optional<Plan> planLatest() {
    try {
      return Optional.of(plan(lastRevision(), endOf(lastRevision())));
    } catch (ArchiveException e) {
      return Optional.empty();
    }
  }

  /// Returns how to restore `point` from the newest base that is not later than `from`.
  ///
  /// @throws ArchiveException if that is impossible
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
    // A base at the revision itself can contain metadata changes that the point excludes.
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
    // A base also has the history since its last compaction, which only reading it can show.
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

  /// Returns the segments up to `end` that have anything which the base lacks, unless one is
  /// missing.
  ///
  /// @param tried the segments that earlier, failed attempts have visited. This attempt adds its
  ///   own, so a broken chain is followed only once, however many forged segments continue it
  private Optional<List<Segment>> chainTo(Segment end, Base base, Set<Segment> tried) {
    long baseIndex = base.position().index();
    Deque<Segment> chain = new ArrayDeque<>();
    for (Segment next = end;
        next.position().index() > baseIndex || next.revision() > base.revision(); ) {
      if (next.position().index() <= baseIndex) {
        return Optional.empty(); // a later revision at an earlier index is of another history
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

  /// Explains why a revision is not in any span.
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

  /// Returns why the revision after the end of a span cannot be restored.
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
