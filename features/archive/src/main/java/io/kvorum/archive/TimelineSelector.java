package io.kvorum.archive;

import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;

/// Finds the timeline that a cluster may write: one that has nothing but its own history.
record TimelineSelector(Archiver.Config config, Archiver.Sources sources) {
  private static final String NAME = "[0-9a-f]{16}(\\.\\d{1,9}-[0-9a-f]{8})?";
  private static final int MAX_NUMBER = 999_999_999;
  private static final int MAX_CANDIDATES = 32;

  /// Lists the recent objects of this incarnation's timelines, in the order of their numbers. If
  /// they are too many, it leaves out the earliest, which at worst starts a new timeline
  /// needlessly.
  List<Timeline> listCandidates() throws IOException {
    if (config.encryption().isEmpty()) {
      checkNotEncrypted();
    }
    List<Timeline> candidates = new ArrayList<>();
    int objects = 0;
    for (String name : listLatestNames().reversed()) {
      if (objects < TimelineWriter.MAX_LISTED) {
        candidates.addFirst(list(name));
        objects += candidates.getFirst().objects().size();
      }
    }
    return candidates;
  }

  private NavigableSet<String> listLatestNames() throws IOException {
    NavigableSet<String> names =
        new TreeSet<>(
            Comparator.comparingInt(TimelineSelector::numberOf)
                .thenComparing(Comparator.naturalOrder()));
    config
        .store()
        .scanDirectories(
            name -> {
              if (name.matches(NAME) && name.startsWith(sources.incarnation().toString())) {
                names.add(name);
              }
              if (names.size() > MAX_CANDIDATES) {
                names.removeFirst();
              }
              return true;
            });
    return names;
  }

  /// Looks at the bases of all timelines, in the copies of all members.
  private void checkNotEncrypted() throws IOException {
    Optional<Path> root = config.store().directory().map(Path::getParent);
    boolean isUnencrypted =
        root.isEmpty()
            ? isUnencrypted(config.store())
            : new DirectoryStore(root.get())
                .scanDirectories(
                    member -> {
                      Path copy = root.get().resolve(member);
                      return !Files.isReadable(copy) || isUnencrypted(new DirectoryStore(copy));
                    });
    if (!isUnencrypted) {
      throw new EncryptedException();
    }
  }

  private static boolean isUnencrypted(ObjectStore copy) throws IOException {
    return copy.scanDirectories(
        name ->
            !name.matches(NAME)
                || copy.scan(
                    name + "/" + ArchiveObject.Base.DIRECTORY,
                    "",
                    item ->
                        ArchiveObject.parse(item.name().substring(name.length() + 1))
                            .filter(it -> it.content().isEncrypted())
                            .isEmpty()));
  }

  /// Lists the recent objects of a timeline.
  ///
  /// @throws EncryptedException if this member would add plaintext to them
  Timeline list(String directory) throws IOException {
    Timeline recent = new TimelineWriter(config, sources, directory).listRecent();
    if (config.encryption().isEmpty()
        && recent.objects().stream().anyMatch(it -> it.content().isEncrypted())) {
      throw new EncryptedException();
    }
    return recent;
  }

  /// The archive is encrypted, and this member has no recipients.
  static final class EncryptedException extends IOException {
    private static final long serialVersionUID = 1;

    EncryptedException() {
      super(
          "it is encrypted, but this member has no --archive-recipients; to stop encrypting, use another --archive");
    }
  }

  /// Returns the candidate that has the most of this member's history, and no other.
  Optional<Timeline> findOwn(List<Timeline> candidates) {
    return candidates.reversed().stream()
        .filter(this::isOwn)
        .max(Comparator.comparingLong(Timeline::lastIndex));
  }

  /// Returns whether this member has applied everything in a timeline.
  boolean isOwn(Timeline recent) {
    TermHistory history = sources.history().get();
    List<LogPosition> positions = recent.objects().stream().map(ArchiveObject::position).toList();
    return positions.isEmpty()
        || (recent.lastRevision() <= sources.store().currentRevision()
            && positions.getLast().isIn(history)
            && positions.stream().allMatch(it -> it.termPredates(history) || it.isIn(history)));
  }

  /// Returns an empty timeline with an unused name. That depends on the term, because two clusters
  /// that leave a timeline at the same moment would otherwise meet again in the next.
  Timeline newTimeline(List<Timeline> candidates) {
    TermHistory history = sources.history().get();
    String suffix = "";
    if (!candidates.isEmpty()) {
      int number = Math.min(numberOf(candidates.getLast().directory()) + 1, MAX_NUMBER);
      // The last number can be in use already, so it gets another hash on each attempt.
      String seed =
          LogPosition.of(history, history.lastIndex()).termId()
              + (number == MAX_NUMBER ? "." + sources.clock().millis() : "");
      suffix = "." + number + "-" + HexFormat.of().toHexDigits(seed.hashCode());
    }
    return new Timeline(sources.incarnation() + suffix, List.of());
  }

  private static int numberOf(String directory) {
    String[] parts = directory.split("[.-]", -1);
    return parts.length == 1 ? 1 : Integer.parseInt(parts[1]);
  }

  /// Waits until the store has everything that this cluster can have archived so far.
  ///
  /// @return false if there is no quorum
  boolean catchUp() throws InterruptedException {
    BlockingQueue<Boolean> outcome = new ArrayBlockingQueue<>(1);
    sources
        .readBarrier()
        .whenReady(
            Runnable::run,
            LinearizableReads.Requirement.APPLIED,
            new LinearizableReads.Callback() {
              @Override
              public void onReadReady() {
                outcome.add(true);
              }

              @Override
              public void onFailure(ReadFailure failure) {
                outcome.add(false);
              }
            });
    return outcome.take();
  }
}
