package io.kvorum.cli.command;

import static java.util.function.Predicate.not;

import io.kvorum.backup.BackupRestore;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/// The options that describe a restored member.
public final class NewMemberOptions {
  @Option(names = "--name", description = "Name of the new member (default: default).")
  private String name = "default";

  @Option(
      names = "--data-dir",
      paramLabel = "<dir>",
      description = "Data directory (default: <name>.etcd).")
  private String dataDirectory = "";

  @Option(
      names = "--wal-dir",
      paramLabel = "<dir>",
      description = "Separate directory for the Raft log.")
  private String walDirectory = "";

  @Option(
      names = "--initial-cluster",
      paramLabel = "<name=url,...>",
      description = "Members of the new cluster (default: default=http://localhost:2380).")
  private String initialCluster = "default=http://localhost:2380";

  @Option(
      names = "--initial-cluster-token",
      paramLabel = "<token>",
      description = "Token of the new cluster (default: etcd-cluster).")
  private String clusterToken = "etcd-cluster";

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "<urls>",
      description = "Peer URLs of the new member (default: http://localhost:2380).")
  private String peerUrls = "http://localhost:2380";

  public BackupRestore.Target target() {
    return target(directory());
  }

  private Path directory() {
    return Path.of(dataDirectory.isEmpty() ? name + ".etcd" : dataDirectory);
  }

  /// Returns the flags with which `kvorum server` finds the member's data.
  public List<String> serverFlags() {
    List<String> flags =
        new ArrayList<>(List.of("--name", name, "--data-dir", directory().toString()));
    if (!walDirectory.isEmpty()) {
      flags.addAll(List.of("--wal-dir", walDirectory));
    }
    return flags;
  }

  public BackupRestore.Target target(Path directory) {
    InitialCluster cluster =
        new InitialCluster(new TreeMap<>(), InitialCluster.State.NEW, clusterToken)
            .withMembers(initialCluster)
            .orElseThrow(
                () -> new CommandException("invalid --initial-cluster: " + initialCluster));
    try {
      Optional<String> error = cluster.verifyBootstrap(name, ListenUrl.parseList(peerUrls));
      if (error.isPresent()) {
        throw new CommandException(error.get());
      }
    } catch (ListenUrl.InvalidUrlException e) {
      throw new CommandException(e);
    }
    return new BackupRestore.Target(
        BootstrapInfo.forNewCluster(name, cluster.members(), cluster.token()),
        directory,
        Optional.of(walDirectory).filter(not(String::isEmpty)).map(Path::of));
  }
}
