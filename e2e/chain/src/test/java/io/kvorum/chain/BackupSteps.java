package io.kvorum.chain;

import io.kvorum.e2e.Polling;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.health.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// The steps that move the store to a new member through a backup or an archive.
record BackupSteps(Chain chain) {
  void restoreOnlineBackup() throws IOException {
    long oldest = changeOnlyKeys();
    Path backup = chain.saveOnlineBackup();
    chain.node.kill();
    restoreFile(backup, oldest);
  }

  void restoreOfflineBackup() throws IOException {
    long oldest = changeOnlyKeys();
    chain.stopOrKill(chain.node);
    Path backup = chain.newFile("backup");
    chain.kvorum.snapshot(Chain.strings("save", backup, "--data-dir", chain.node.member().data()));
    restoreFile(backup, oldest);
  }

  /// Creates some revisions, and returns the first. Leases and users have no history, so the model
  /// knows what a restore to an earlier revision yields only if they have not changed since.
  private long changeOnlyKeys() {
    long first = chain.model.revision() + 1;
    for (int count = chain.random.nextInt(1, 4); count > 0; count--) {
      chain.writes().changeKeys();
    }
    return first;
  }

  private void restoreFile(Path backup, long oldestRevision) throws IOException {
    long latest = chain.model.revision();
    chain.noteRevision();
    List<String> flags = new ArrayList<>();
    if (chain.random.nextInt(3) == 0) {
      long revision = chain.random.nextLong(oldestRevision, latest + 1);
      flags.add("--to-revision=" + revision);
      chain.model.rewindTo(revision);
    }
    restoreAndStart(backup, flags, latest);
  }

  /// Restores with the default bump, another, or none.
  private void restoreAndStart(Path source, List<String> flags, long fromRevision)
      throws IOException {
    boolean isDefault = chain.random.nextInt(4) == 0;
    long bump = isDefault ? 1 : pickBump();
    if (!isDefault) {
      flags.addAll(bumpFlags(bump));
    }
    chain.node = chain.startKvorum(restore(chain.kvorum, source, flags));
    if (bump > 0) {
      chain.acceptBump(fromRevision + bump);
      chain.model.forgetUndoWindow();
    }
  }

  /// Restores with etcd's tool, and starts either server on the result.
  void restoreByEtcdutl() throws IOException {
    Path backup = chain.saveOnlineBackup();
    chain.node.kill();
    Member member = restore(chain.etcd, backup, maybeBump(chain.model.revision()));
    chain.node = chain.plan.nextBoolean() ? chain.startEtcd(member) : chain.startKvorum(member);
  }

  /// Has a released build restore the store and write to it, and then starts on its directory, and
  /// continues its archive.
  void passThroughRelease() throws IOException {
    Program released = chain.released.orElseThrow();
    Path backup = chain.saveOnlineBackup();
    chain.node.kill();
    Member member =
        chain.withNewArchive(restore(released, backup, maybeBump(chain.model.revision())));
    chain.node = chain.start(released, member);
    chain.writes().changeAnything();
    chain.stopOrKill(chain.node);
    chain.node = chain.start(chain.kvorum, member);
  }

  /// Restores a point that is followed by changes of every kind, which must be discarded.
  void restoreArchive() throws IOException {
    // Leases and users are restored as of a segment's end. They create no revision, so only a later
    // one shows that their changes have been archived.
    chain.writes().changeKeys();
    awaitArchived();
    long oldest = changeOnlyKeys();
    awaitArchived();
    StoreModel restored = chain.model.copy();
    Instant time = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    Polling.await("the next millisecond").until(() -> Instant.now().isAfter(time.plusMillis(1)));
    chain.writes().changeKeys();
    chain.writes().changeAnything();
    chain.writes().changeKeys();
    awaitArchived();
    chain.stopOrKill(chain.node);
    long latest = chain.model.revision();
    chain.noteRevision();
    chain.model = restored;

    List<String> flags = new ArrayList<>();
    flags.add("--identity=" + Chain.RELEASES.resolve("identity.txt"));
    if (chain.random.nextBoolean()) {
      flags.add("--to-time=" + time);
    } else {
      restored.rewindTo(chain.random.nextLong(oldest, restored.revision() + 1));
      flags.add("--to-revision=" + restored.revision());
    }
    Path source = chain.node.member().archive();
    if (chain.random.nextInt(4) > 0) {
      restoreAndStart(source, flags, restored.revision());
      return;
    }
    Path file = chain.newFile("backup");
    flags.addAll(maybeBump(latest));
    flags.addAll(0, Chain.strings("restore", source, "--output", file));
    chain.note("  %s", flags);
    chain.kvorum.snapshot(flags);
    chain.node = chain.startKvorum(restore(chain.kvorum, file, bumpFlags(0)));
  }

  private void awaitArchived() {
    var _ =
        Polling.await("the archive to reach revision " + chain.model.revision())
            .until(
                () -> chain.node.client().admin().doctor(DoctorRequest.getDefaultInstance()),
                this::isArchived);
  }

  /// The segments can reach a revision before the first base is complete, which is a warning.
  private boolean isArchived(DoctorResponse report) {
    List<Finding> findings =
        report.getFindingsList().stream().filter(it -> it.getCheck().equals("backup")).toList();
    return report.getArchivedRevision() == chain.model.revision()
        && findings.stream().anyMatch(it -> it.getSeverity() == Finding.Severity.OK);
  }

  /// Returns the flags for a bump or for none, and applies it to the model, for a tool that adds
  /// exactly that amount.
  private List<String> maybeBump(long fromRevision) {
    long bump = pickBump();
    if (bump > 0) {
      chain.model.bumpTo(fromRevision + bump);
    }
    return bumpFlags(bump);
  }

  private long pickBump() {
    return chain.random.nextInt(3) > 0 ? 0 : chain.random.nextLong(1, 1_000);
  }

  private static List<String> bumpFlags(long bump) {
    return bump == 0
        ? List.of("--bump-revision=0")
        : List.of("--bump-revision=" + bump, "--mark-compacted");
  }

  private Member restore(Program program, Path source, List<String> flags) throws IOException {
    Member member = chain.newMember();
    chain.note("  restoring %s into %s with %s", source.getFileName(), member.name(), flags);
    program.snapshot(Chain.restoreCommand(source, member, flags.toArray()));
    chain.model.forgetUndoWindow();
    return member;
  }
}
