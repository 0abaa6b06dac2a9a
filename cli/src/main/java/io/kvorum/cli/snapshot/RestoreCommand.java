package io.kvorum.cli.snapshot;

import static java.util.function.Predicate.not;

import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "restore", description = "Create a new member's data directory from a backup.")
final class RestoreCommand implements Callable<Integer> {
  private final CommandContext context;

  @Parameters private Path file = Path.of("");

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

  @Option(
      names = "--skip-hash-check",
      description = "Skip the checksum. Required for a file copied from an etcd data directory.")
  private boolean skipHashCheck;

  @Option(
      names = "--to-revision",
      paramLabel = "<revision>",
      description = "Restore the keys as of this revision (default: the latest in the backup).")
  private @Nullable String toRevision; // not a number, so that a time gets a helpful error

  @Option(
      names = "--bump-revision",
      paramLabel = "<amount>",
      description =
          "Increase the backup's latest revision by this amount. Requires --mark-compacted.")
  private long revisionBump;

  @Option(
      names = "--mark-compacted",
      description = "Compact the history up to the bumped revision.")
  private boolean markCompacted;

  /// Accepted so that etcdutl scripts keep working. These tune etcd's storage engine.
  @Option(
      names = {"--initial-memory-map-size", "--timeout"},
      hidden = true)
  String ignored = "";

  RestoreCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    SnapshotCommand.requireRegularFile(file);
    if (revisionBump < 0 || revisionBump > BackupRestore.MAX_REVISION_BUMP) {
      throw CommandException.badArguments("--bump-revision is out of range: " + revisionBump);
    }
    if (markCompacted != (revisionBump > 0)) {
      throw CommandException.badArguments(
          "--bump-revision and --mark-compacted must be used together");
    }
    BackupRestore.Target target = target();
    long revision = restore(target);
    if (revisionBump == 0) {
      context.warn(
          "Warning: existing watchers and caches that have seen a revision later than "
              + revision
              + " will silently miss changes. Restart those clients, or restore every member with"
              + " --bump-revision 1000000000 --mark-compacted.");
    }
    context.warn(
        "restored " + file + " to " + target.dataDirectory() + ", at revision " + revision);
    return 0;
  }

  private long restore(BackupRestore.Target target) throws IOException {
    DigestPolicy digest = skipHashCheck ? DigestPolicy.IGNORED : DigestPolicy.REQUIRED;
    RestoreProgress progress =
        new RestoreProgress(Files.size(file), System::nanoTime, context.host().err());
    try {
      return new BackupRestore(file, digest, parseToRevision(), revisionBump, target)
          .run(
              LogOptions.defaults(System::nanoTime),
              progress,
              warning -> context.warn("Warning: " + warning));
    } catch (DataDirectoryException e) {
      throw new CommandException(e);
    }
  }

  private OptionalLong parseToRevision() {
    try {
      return toRevision == null
          ? OptionalLong.empty()
          : OptionalLong.of(Long.parseLong(toRevision));
    } catch (NumberFormatException e) {
      throw CommandException.badArguments(
          "--to-revision must be a revision number, not \"%s\": a backup does not record times"
              .formatted(toRevision));
    }
  }

  private BackupRestore.Target target() {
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
        Path.of(dataDirectory.isEmpty() ? name + ".etcd" : dataDirectory),
        Optional.of(walDirectory).filter(not(String::isEmpty)).map(Path::of));
  }
}
