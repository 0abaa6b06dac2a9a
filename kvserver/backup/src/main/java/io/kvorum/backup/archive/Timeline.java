package io.kvorum.backup.archive;

import io.kvorum.backup.archive.ArchiveObject.Base;
import io.kvorum.backup.archive.ArchiveObject.Segment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The objects of one history, and what can be restored from them. It knows only their names.
/// Immutable.
public final class Timeline {
  /// An optional member, the incarnation, and the number of the timeline if that is not the first.
  private static final Pattern OBJECT =
      Pattern.compile("((?:[^/]+/)?[0-9a-f]{16}(?:\\.\\d{1,9})?)/((?:bases|changes)/[^/]+)");

  private final String directory;
  private final List<Base> bases = new ArrayList<>();
  private final List<Segment> segments = new ArrayList<>();
  private final Map<String, Segment> segmentsById = new TreeMap<>();

  /// A state that can be restored. Leases and users change without a revision.
  ///
  /// @param addenda how many of the [addenda][Segment#isAddendum] to `revision` it includes
  public record Point(long revision, int addenda) {
    @Override
    public String toString() {
      return addenda == 0 ? Long.toString(revision) : revision + "+" + addenda;
    }
  }

  /// The objects to restore, of which the segments can extend beyond both revisions.
  public record Plan(Timeline timeline, Base base, List<Segment> segments, Point point) {
    public long revision() {
      return point.revision();
    }

    public long bytes() {
      return base.content().bytes() + segments.stream().mapToLong(it -> it.content().bytes()).sum();
    }
  }

  /// Consecutive revisions that can all be restored.
  public record Span(Base first, ArchiveObject last) {}

  /// @param directory without a final slash
  Timeline(String directory, Collection<ArchiveObject> objects) {
    this.directory = directory;
    for (ArchiveObject object :
        objects.stream().sorted(Comparator.comparing(ArchiveObject::name)).toList()) {
      switch (object) {
        case Base base -> bases.add(base);
        case Segment segment -> {
          segments.add(segment);
          segmentsById.put(segment.id(), segment);
        }
      }
    }
  }

  /// Lists the whole archive, and returns the timelines in order of their directories.
  public static List<Timeline> listAll(ObjectStore store) throws IOException {
    Map<String, List<ArchiveObject>> objects = new TreeMap<>();
    store.scan(
        "",
        "",
        item -> {
          Matcher name = OBJECT.matcher(item.name());
          if (name.matches()) {
            ArchiveObject.parse(name.group(2), item.bytes())
                .ifPresent(objects.computeIfAbsent(name.group(1), key -> new ArrayList<>())::add);
          }
          return true;
        });
    return objects.entrySet().stream()
        .filter(entry -> !entry.getValue().isEmpty())
        .map(entry -> new Timeline(entry.getKey(), entry.getValue()))
        .toList();
  }

  /// Returns whether any cluster has written to the store.
  public static boolean anyExists(ObjectStore store) throws IOException {
    return store.directory().isPresent()
        ? !store.scan("", "", item -> !isObject(item))
        : store.listDirectories().stream().anyMatch(name -> name.matches("[0-9a-f]{16}.*"));
  }

  private static boolean isObject(ObjectStore.Item item) {
    Matcher name = OBJECT.matcher(item.name());
    return name.matches() && ArchiveObject.parse(name.group(2), item.bytes()).isPresent();
  }

  public String directory() {
    return directory;
  }

  /// Returns the incarnation, followed by a number if it has had an earlier timeline.
  public String name() {
    return directory.substring(directory.lastIndexOf('/') + 1);
  }

  String incarnation() {
    return name().split("\\.", -1)[0];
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
    return Math.max(
        bases.isEmpty() ? 0 : bases.getLast().revision(),
        segments.isEmpty() ? 0 : segments.getLast().revision());
  }

  /// Returns this timeline without an object that has turned out to be unusable.
  Timeline without(ArchiveObject unusable) {
    List<ArchiveObject> others = new ArrayList<>(bases);
    others.addAll(segments);
    others.remove(unusable);
    return new Timeline(directory, others);
  }

  /// Returns what can be restored, oldest first. Consecutive spans have a gap between them.
  public List<Span> spans() {
    Map<String, Long> chainStarts = new TreeMap<>();
    NavigableMap<Long, Segment> lastByStart = new TreeMap<>();
    for (Segment segment : segments) { // a parent sorts before its children
      long start =
          parentOf(segment).map(parent -> chainStarts.get(parent.id())).orElse(segment.after());
      chainStarts.put(segment.id(), start);
      lastByStart.put(start, segment);
    }
    List<Span> spans = new ArrayList<>();
    for (Base base : bases) {
      ArchiveObject last = base;
      for (Segment end : lastByStart.headMap(base.revision(), true).values()) {
        last = end.revision() > last.revision() ? end : last;
      }
      if (spans.isEmpty() || spans.getLast().last().revision() < base.revision()) {
        spans.add(new Span(base, last));
      } else if (spans.getLast().last().revision() < last.revision()) {
        spans.add(new Span(spans.removeLast().first(), last));
      }
    }
    return spans;
  }

  private Optional<Segment> parentOf(Segment segment) {
    return Optional.ofNullable(segmentsById.get(segment.parent()))
        .filter(
            parent ->
                parent.revision() == segment.after()
                    && parent.sequence() + 1 == segment.sequence());
  }

  /// Returns the highest revision that can be restored, or 0.
  public long lastRestorableRevision() {
    List<Span> spans = spans();
    return spans.isEmpty() ? 0 : spans.getLast().last().revision();
  }

  /// Returns the point that has all addenda to a revision.
  public Point endOf(long revision) {
    return new Point(revision, addendaTo(revision).size());
  }

  List<Segment> addendaTo(long revision) {
    return segments.stream().filter(it -> it.revision() == revision && it.isAddendum()).toList();
  }

  /// Returns how to restore `point` from the newest base that is not later than `from`.
  ///
  /// @throws ArchiveException if that is impossible
  public Plan plan(long from, Point point) throws ArchiveException {
    long revision = point.revision();
    Point end = endOf(revision);
    if (point.addenda() > end.addenda()) {
      throw new ArchiveException("%s has %s, but not %s".formatted(directory, end, point));
    }
    // A base at the revision itself can contain addenda that the point excludes.
    List<Base> candidates = new ArrayList<>();
    if (!point.equals(end)) {
      newestBase(Math.min(from, revision - 1)).ifPresent(candidates::add);
      bases.stream()
          .filter(base -> base.revision() == revision && from == revision)
          .limit(1)
          .forEach(candidates::add);
    }
    newestBase(from).ifPresent(candidates::add);
    for (Base base : candidates) {
      Optional<List<Segment>> chain = findChain(base.revision(), point);
      if (chain.isPresent() || base.revision() == revision) {
        return new Plan(this, base, chain.orElse(List.of()), point);
      }
    }
    // A base also has the history since its last compaction, which only reading it can show.
    return bases.stream()
        .filter(base -> base.revision() > revision && from == revision)
        .findFirst()
        .map(base -> new Plan(this, base, List.of(), point))
        .orElseThrow(() -> unreachable(revision));
  }

  private Optional<Base> newestBase(long maxRevision) {
    return bases.reversed().stream().filter(base -> base.revision() <= maxRevision).findFirst();
  }

  private Optional<List<Segment>> findChain(long baseRevision, Point point) {
    long revision = point.revision();
    List<Segment> ends =
        new ArrayList<>(addendaTo(revision).subList(0, point.addenda()).reversed());
    segments.reversed().stream()
        .filter(it -> it.revision() == revision && !it.isAddendum())
        .forEach(ends::add);
    segments.stream()
        .filter(it -> it.after() < revision && revision < it.revision())
        .forEach(ends::add);
    for (Segment end : ends) {
      Deque<Segment> chain = new ArrayDeque<>();
      for (Optional<Segment> next = Optional.of(end);
          next.isPresent() && next.get().revision() >= baseRevision;
          next = parentOf(next.get())) {
        chain.addFirst(next.get());
      }
      if (chain.getFirst().after() <= baseRevision) {
        return Optional.of(List.copyOf(chain));
      }
    }
    return Optional.empty();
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
    return next.get().parent().equals(Segment.NO_PARENT)
        ? "the changes after revision %d were never archived".formatted(lastGood)
        : "%s/%s-*-%s* is missing"
            .formatted(directory, Segment.namePrefix(next.get().after()), next.get().parent());
  }
}
