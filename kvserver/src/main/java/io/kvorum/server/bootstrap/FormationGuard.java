package io.kvorum.server.bootstrap;

import static io.kvorum.server.config.Settings.FORCE_BOOTSTRAP;
import static io.kvorum.server.config.Settings.FORMATION_RECORD;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import io.kvorum.backup.archive.Archiver;
import io.kvorum.backup.archive.Timeline;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tells a first start from a lost volume, by what the cluster has left outside its data
/// directories: the formation record and the archive (decision 62).
public final class FormationGuard {
  private FormationGuard() {}

  /// Returns why an empty directory must not form a cluster right now, and what to do about it.
  public static Optional<String> findObjection(MemberConfig config) throws DataDirectoryException {
    List<String> evidence = new ArrayList<>();
    List<String> overrides = new ArrayList<>();
    try {
      Optional<Path> record = config.get(FORMATION_RECORD);
      if (record.isPresent() && FileOperations.exists(record.get())) {
        evidence.add("the formation record " + record.get());
        overrides.add("delete the record");
      }
    } catch (IOException e) {
      throw new DataDirectoryException("cannot tell whether the cluster has been formed before", e);
    }
    Optional<Archiver.Config> archive = config.archive().filter(it -> !config.get(FORCE_BOOTSTRAP));
    try {
      if (archive.isPresent() && Timeline.anyExists(archive.get().store())) {
        evidence.add("the backups in " + archive.get().store());
        overrides.add("start once with --force-bootstrap");
      }
    } catch (IOException e) { // which must not keep the member from joining a running cluster
      return Optional.of(
          "the data directory is empty, and the archive cannot tell whether the cluster has been formed before: %s; to form an empty cluster regardless, start once with --force-bootstrap"
              .formatted(ErrorMessages.of(e)));
    }
    if (evidence.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "the data directory is empty, but the cluster has been formed before, according to "
            + String.join(" and ", evidence)
            + "; mount the data volume, start the members that have data, or restore a backup into"
            + " a new directory; to form an empty cluster instead, "
            + String.join(" and ", overrides));
  }

  /// Durably creates the formation record. It is empty, so members that share it cannot conflict.
  public static void record(Path file) throws IOException {
    var directory = DirectoryFiles.openDirectory(requireNonNull(file.toAbsolutePath().getParent()));
    if (!FileOperations.exists(file)) {
      try (FileChannel channel = PrivateFiles.open(file, CREATE, WRITE)) {
        channel.force(true);
      }
    }
    directory.forceDirectory(); // whoever created the file may not have got this far
  }
}
