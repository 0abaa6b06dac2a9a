package io.kvorum.embedded.runtime;

import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.common.ErrorMessages;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.state.RevisionBump;
import io.kvorum.server.ServerAdmin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/// Saves and restores the data of a temporary cluster.
///
/// @param directory the cluster's own directory, which has the members' data directories
record TemporaryBackups(ClusterAdmin admin, Path directory) {
  Path save() {
    ServerAdmin server = admin.awaitCaughtUp(WaitDeadline.start("a member to back up"));
    try {
      Path scratch = Files.createTempDirectory(directory, "backup-");
      Path file = scratch.resolve("backup.db");
      new OnlineBackupSource(server.store(), scratch).writeTo(file);
      return file;
    } catch (IOException e) {
      throw new EmbeddedException("cannot save a backup: " + ErrorMessages.of(e), e);
    }
  }

  /// Stops all members, and replaces their data. The new directories are written first, so a bad
  /// file leaves the cluster as it is.
  void restore(Path file) {
    try {
      Path staging = Files.createTempDirectory(directory, "restore-");
      Map<String, List<ListenUrl>> peers = new TreeMap<>();
      for (MemberSupervisor member : admin.members()) {
        peers.put(member.spec().name(), ListenUrl.parseList(member.spec().peerUrl().toString()));
      }
      for (MemberSupervisor member : admin.members()) {
        var bootstrap = BootstrapInfo.forNewCluster(member.spec().name(), peers, "etcd-cluster");
        var target = new BackupRestore.Target(bootstrap, staged(staging, member), Optional.empty());
        var unused =
            new BackupRestore(
                    file, DigestPolicy.REQUIRED, OptionalLong.empty(), RevisionBump.DEFAULT, target)
                .run(LogOptions.defaults(System::nanoTime), bytes -> {});
      }
      for (MemberSupervisor member : admin.members()) {
        member.wipe();
        Files.move(staged(staging, member), member.spec().dataDirectory());
        member.setMembership(MemberSupervisor.Membership.INITIAL);
      }
    } catch (IOException | DataDirectoryException | ListenUrl.InvalidUrlException e) {
      throw new EmbeddedException("cannot restore " + file + ": " + ErrorMessages.of(e), e);
    }
  }

  private static Path staged(Path staging, MemberSupervisor member) {
    return staging.resolve(member.spec().dataDirectory().getFileName());
  }
}
