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
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;

/// Finds the timeline that a cluster may write: one that has nothing but its own history.
record TimelineSelector(Archiver.Config config, Archiver.Sources sources) {
  private static final String NAME = "[0-9a-f]{16}(\\.\\d{1,9}-[0-9a-f]{8})?";

  /// Lists the recent objects of this incarnation's timelines, in the order of their numbers.
  List<Timeline> listCandidates() throws IOException {
    if (config.encryption().isEmpty()) {
      checkNotEncrypted();
    }
    List<Timeline> candidates = new ArrayList<>();
    for (String name : config.store().listDirectories()) {
      if (name.matches(NAME) && name.startsWith(sources.incarnation().toString())) {
        candidates.add(list(name));
      }
    }
    candidates.sort(Comparator.comparingInt(TimelineSelector::numberOf));
    return candidates;
  }

  /// Looks at the bases of all timelines, in the copies of all members.
  private void checkNotEncrypted() throws IOException {
    List<ObjectStore> copies = List.of(config.store());
    Optional<Path> root = config.store().directory().map(Path::getParent);
    if (root.isPresent()) {
      copies =
          new DirectoryStore(root.get())
              .listDirectories().stream()
                  .map(root.get()::resolve)
                  .filter(Files::isReadable)
                  .<ObjectStore>map(DirectoryStore::new)
                  .toList();
    }
    for (ObjectStore copy : copies) {
      for (String name : copy.listDirectories()) {
        if (name.matches(NAME)
            && !copy.scan(
                name + "/" + ArchiveObject.Base.DIRECTORY, "", it -> !it.name().endsWith(".age"))) {
          throw new EncryptedException();
        }
      }
    }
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
        || (positions.getLast().isIn(history)
            && positions.stream().allMatch(it -> it.isBefore(history) || it.isIn(history)));
  }

  /// Returns an empty timeline with an unused name. That depends on the term, because two clusters
  /// that leave a timeline at the same moment would otherwise meet again in the next.
  Timeline newTimeline(List<Timeline> candidates) {
    TermHistory history = sources.history().get();
    String term =
        HexFormat.of()
            .toHexDigits(LogPosition.of(history, history.lastIndex()).termId().hashCode());
    String suffix =
        candidates.isEmpty() ? "" : "." + (numberOf(candidates.getLast()) + 1) + "-" + term;
    return new Timeline(sources.incarnation() + suffix, List.of());
  }

  private static int numberOf(Timeline timeline) {
    String[] parts = timeline.directory().split("[.-]", -1);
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
