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

/// Finds the timeline that a cluster may write, which is one that contains only its own history.
///
/// Timelines are named after the cluster's incarnation, but that is not unique. A cluster that was
/// cloned from volume snapshots has the same incarnation as the original, and so does one whose
/// volumes were rolled back. Each goes on to use the same revisions for different writes, so a
/// restore that mixed their objects would produce a state that never existed.
///
/// Every object's name therefore includes a [LogPosition], which a member can check against the log
/// that it has applied. A cluster continues a timeline only if the objects in it pass that check,
/// and otherwise starts a new one.
///
/// For example, a cluster archives up to revision 900 in `00000000000000a7`, and its volumes are
/// then rolled back to revision 600. The objects after 600 have positions that are not in its log,
/// so it leaves them alone, and starts `00000000000000a7.2-5e1f03bc`. Both histories can be
/// restored. With a clone, whichever cluster first lists an object of the other one moves. That can
/// be the original, because neither knows which of them is the clone.
record TimelineSelector(Archiver.Config config, Archiver.Sources sources) {
  /// The name of a timeline: the incarnation, and after its first timeline, `.NUMBER-HASH`.
  private static final String NAME = "[0-9a-f]{16}(\\.\\d{1,9}-[0-9a-f]{8})?";

  private static final int MAX_NUMBER = 999_999_999;

  /// How many of the latest timelines are considered. Each costs a listing, and anyone who can
  /// write to the archive can create any number of them.
  private static final int MAX_CANDIDATES = 32;

  /// Lists the recent objects of this incarnation's timelines, and returns the timelines in the
  /// order of their numbers. If there are too many timelines or objects, the earliest timelines are
  /// left out. At worst, the cluster then starts a new timeline although it could have continued
  /// one.
  ///
  /// @throws EncryptedException if this member has no recipients, and the archive is encrypted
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
        .scanDirectories(name -> {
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

  /// Throws if any base in the archive is encrypted, in any timeline and in any member's copy. A
  /// member that has lost its `--archive-recipients` must not start to write plaintext, even to a
  /// new timeline.
  private void checkNotEncrypted() throws IOException {
    Optional<Path> root = config.store().directory().map(Path::getParent);
    boolean isUnencrypted =
        root.isEmpty()
            ? isUnencrypted(config.store())
            : new DirectoryStore(root.get())
                .scanDirectories(member -> {
                  Path copy = root.get().resolve(member);
                  return !Files.isReadable(copy) || isUnencrypted(new DirectoryStore(copy));
                });
    if (!isUnencrypted) {
      throw new EncryptedException();
    }
  }

  private static boolean isUnencrypted(ObjectStore copy) throws IOException {
    return copy.scanDirectories(name ->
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

  /// Returns the timeline to continue: of the candidates that contain only this cluster's history,
  /// the one that reaches the highest log index.
  Optional<Timeline> findOwn(List<Timeline> candidates) {
    return candidates.reversed().stream()
        .filter(this::isOwn)
        .max(Comparator.comparingLong(Timeline::lastIndex));
  }

  /// Returns whether this member has applied everything in a listing. The last object must be in
  /// its term history. An earlier object may also be too old to check, but must not contradict it.
  ///
  /// False means that another cluster has written the timeline, or that this member is behind its
  /// own cluster. Call [#catchUp] after listing to rule out the latter.
  boolean isOwn(Timeline recent) {
    TermHistory history = sources.history().get();
    List<LogPosition> positions = recent.objects().stream().map(ArchiveObject::position).toList();
    return positions.isEmpty()
        || (recent.lastRevision() <= sources.store().currentRevision()
            && positions.getLast().isIn(history)
            && positions.stream().allMatch(it -> it.termPredates(history) || it.isIn(history)));
  }

  /// Returns an empty timeline with an unused name. The name has the next number, and a hash of the
  /// current term. Without the hash, two clusters that left a timeline at the same time would
  /// choose the same name, and collide again.
  Timeline newTimeline(List<Timeline> candidates) {
    TermHistory history = sources.history().get();
    String suffix = "";
    if (!candidates.isEmpty()) {
      int number = Math.min(numberOf(candidates.getLast().directory()) + 1, MAX_NUMBER);
      // The number cannot grow beyond its maximum, so from then on, the time makes the name unique.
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

  /// Waits for a read index, after which the store has everything that any member of this cluster
  /// had archived before the call.
  ///
  /// @return false if the read has failed, as it does without a quorum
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
