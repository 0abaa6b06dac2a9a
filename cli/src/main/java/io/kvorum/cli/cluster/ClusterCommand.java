package io.kvorum.cli.cluster;

import io.kvorum.common.ErrorMessages;
import java.io.IOException;
import java.util.Collections;
import java.util.List;

/// The entry point of `kvorum cluster`. The first argument is the path of the launcher, which
/// starts each member with the JVM options that it would have in production.
///
/// The exit code is 0 after a signal, 2 for a command line that is invalid or does not match the
/// existing data, and otherwise 1.
public final class ClusterCommand {
  private static final String USAGE =
      """
      usage: kvorum cluster N [flags]

      Runs a cluster of N members (1 to 5) on this machine until Ctrl-C, and prints their logs and
      the web console's URL. The data is retained, so running the command again resumes the cluster.

        --data-dir DIR    the directory for the members' data (default: kvorum-cluster)
        --base-port PORT  the client port of the first member. Each further member's is 10 higher.
                          By default, the ports are 2379, 22379, 32379, and so on.
                          A member's peer port is its client port plus one.

      Any other flag is passed to every member. 'kvorum server --help' lists them. For example:

        kvorum cluster 3 --archive kvorum-archive --auto-compaction-retention 8h
      """;

  private ClusterCommand() {}

  public static void main(String[] args) {
    String launcher = args[0];
    List<String> arguments = List.of(args).subList(1, args.length);
    if (!Collections.disjoint(arguments, List.of("-h", "--h", "-help", "--help"))) {
      System.out.print(USAGE);
      return;
    }
    try {
      ClusterPlan plan = ClusterPlan.parse(arguments);
      ExistingCluster.check(plan);
      new ClusterSupervisor(launcher, plan).run();
    } catch (UsageException e) {
      System.err.println("kvorum: " + e.getMessage());
      System.err.println("Run 'kvorum cluster --help' for usage.");
      System.exit(2);
    } catch (IOException e) {
      System.err.println("kvorum: " + ErrorMessages.of(e));
      System.exit(1);
    }
  }
}
