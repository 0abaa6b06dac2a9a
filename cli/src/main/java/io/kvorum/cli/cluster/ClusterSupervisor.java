package io.kvorum.cli.cluster;

import io.kvorum.common.PrivateFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Runs the members of a local cluster until a signal arrives, or until they have all exited.
///
/// A member that exits is reported but not restarted, and the others keep running. That lets a user
/// kill one to watch a failover. If this process is killed, the members stop by themselves.
final class ClusterSupervisor {
  private final String launcher;
  private final ClusterPlan plan;

  /// Set by the shutdown hook, after which a member's exit is expected.
  private volatile boolean isStopping;

  ClusterSupervisor(String launcher, ClusterPlan plan) {
    this.launcher = launcher;
    this.plan = plan;
  }

  /// Starts the members, waits for them, and ends the process.
  void run() throws IOException {
    PrivateFiles.createDirectories(plan.directory());
    List<MemberProcess> members = new ArrayList<>();
    for (ClusterPlan.Member member : plan.members()) {
      members.add(MemberProcess.start(launcher, member, plan.flagsOf(member)));
    }
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(members), "shutdown"));
    announce(members);
    List<CompletableFuture<Void>> exits =
        members.stream()
            .map(it -> it.exitCode().thenAccept(code -> reportExit(it.member(), code)))
            .toList();
    announceConsole(members);
    exits.forEach(CompletableFuture::join);
    say("all members have exited");
    // System.exit would run the shutdown hook, which reports success.
    Runtime.getRuntime().halt(isStopping ? 0 : 1);
  }

  private void announce(List<MemberProcess> members) {
    say("the data is in " + plan.directory() + "; Ctrl-C stops the cluster");
    for (MemberProcess process : members) {
      ClusterPlan.Member member = process.member();
      say(member.name() + " has the endpoint " + member.clientUrl() + " and PID " + process.pid());
    }
  }

  /// Prints the console's URL, and which members have failed to start. It waits for all of them
  /// first, so that their logs do not scroll these lines out of sight.
  private void announceConsole(List<MemberProcess> members) {
    List<MemberProcess> serving = members.stream().filter(it -> it.ready().join()).toList();
    if (serving.isEmpty() || isStopping) {
      return;
    }
    StringBuilder text = new StringBuilder("\n");
    for (MemberProcess process : members) {
      if (!serving.contains(process)) {
        text.append("kvorum: " + process.member().name() + " did not start; see its log above\n");
      }
    }
    String url = serving.getFirst().member().clientUrl();
    text.append(
        plan.hasConsole()
            ? "kvorum: the web console is at " + url + "/ui/\n"
            : "kvorum: the cluster is serving at " + url + "\n");
    System.err.println(text);
  }

  private void reportExit(ClusterPlan.Member member, int code) {
    say(member.name() + " has exited with code " + code);
  }

  /// Stops the members after a signal. Halts with 0, like a member, because the JVM would otherwise
  /// report the signal as a failure.
  private void stop(List<MemberProcess> members) {
    isStopping = true;
    members.forEach(MemberProcess::stop);
    members.forEach(member -> member.exitCode().join());
    Runtime.getRuntime().halt(0);
  }

  private void say(String message) {
    if (!isStopping) {
      System.err.println("kvorum: " + message);
    }
  }
}
