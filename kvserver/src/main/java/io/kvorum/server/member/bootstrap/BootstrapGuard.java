package io.kvorum.server.member.bootstrap;

import static io.kvorum.server.config.KvorumSettings.BOOTSTRAP_MARKER;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tells a first start from a lost volume, by what the cluster has left outside its data
/// directories: the bootstrap marker, data in a subdirectory, and whatever a feature finds
/// (decision 20).
public record BootstrapGuard(MemberConfig config, List<Probe> probes) {
  /// A trace of an existing cluster.
  ///
  /// @param source completes "according to …"
  /// @param override tells the operator how to have it ignored
  public record Evidence(String source, String override) {}

  /// Looks for [Evidence] in one place.
  @FunctionalInterface
  public interface Probe {
    /// Returns empty if there is none.
    ///
    /// @throws IOException if it cannot tell, with a message that says what to do
    Optional<Evidence> find() throws IOException;
  }

  /// Returns why an empty directory must not form a cluster right now, and what to do about it.
  public Optional<String> findExistingCluster() throws DataDirectoryException {
    List<Evidence> evidence = new ArrayList<>();
    try {
      Optional<Path> marker = config.get(BOOTSTRAP_MARKER);
      if (marker.isPresent() && FileOperations.exists(marker.get())) {
        evidence.add(new Evidence("the bootstrap marker " + marker.get(), "delete the marker"));
      }
      findMisplacedData().ifPresent(evidence::add);
    } catch (IOException e) {
      throw new DataDirectoryException("cannot tell whether the cluster has been formed before", e);
    }
    try {
      for (Probe probe : probes) {
        probe.find().ifPresent(evidence::add);
      }
    } catch (IOException e) { // which must not keep the member from joining a running cluster
      return Optional.of("the data directory is empty, and " + e.getMessage());
    }
    if (evidence.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "the data directory is empty, but the cluster has been formed before, according to "
            + String.join(" and ", evidence.stream().map(Evidence::source).toList())
            + "; mount the data volume, start the members that have data, or restore a backup into"
            + " a new directory; to form an empty cluster instead, "
            + String.join(" and ", evidence.stream().map(Evidence::override).toList()));
  }

  /// Looks for signs that `--data-dir` is one level too high or too low.
  private Optional<Evidence> findMisplacedData() throws IOException {
    Path directory = config.identity().dataDirectory().toAbsolutePath().normalize();
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    Stream<Path> parent =
        directory.endsWith(DataDirectory.MEMBER_DIRECTORY)
            ? Stream.ofNullable(directory.getParent())
            : Stream.empty();
    List<String> found =
        Stream.concat(parent, DataDirectory.entries(directory).stream().map(directory::resolve))
            .filter(BootstrapGuard::hasMemberData)
            .map(Path::toString)
            .sorted()
            .toList();
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Evidence(
                "the data in "
                    + String.join(", ", found)
                    + " (to use it, give such a directory as --data-dir, or run 'kvorum cluster'"
                    + " for n1, n2, and so on)",
                "choose another --data-dir"));
  }

  /// Returns whether `dataDirectory` has the files of a Kvorum or etcd member.
  public static boolean hasMemberData(Path dataDirectory) {
    Path member = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
    return Files.exists(member.resolve(StoreIdentity.FILE_NAME))
        || Files.exists(member.resolve("snap").resolve("db"));
  }

  /// Durably creates the bootstrap marker. It is empty, so members that share it cannot conflict.
  public static void createMarker(Path file) throws IOException {
    var directory = DirectoryFiles.openDirectory(requireNonNull(file.toAbsolutePath().getParent()));
    if (!FileOperations.exists(file)) {
      try (FileChannel channel = PrivateFiles.open(file, CREATE, WRITE)) {
        channel.force(true);
      }
    }
    directory.forceDirectory(); // whoever created the file may not have got this far
  }
}
