package io.kvorum.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.cli.config.Environment;
import io.kvorum.cli.server.SupervisorPipe;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// A running member of a local cluster. A thread named after the member copies its log to stdout.
final class MemberProcess {
  private final ClusterPlan.Member member;
  private final Process process;
  private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

  private MemberProcess(ClusterPlan.Member member, Process process) {
    this.member = member;
    this.process = process;
  }

  /// Starts `member`. It does not inherit the variables that configure a server, such as
  /// `ETCD_NAME`: they are meant for another one, and would conflict with the flags.
  static MemberProcess start(String launcher, ClusterPlan.Member member, List<String> flags)
      throws IOException {
    List<String> command = new ArrayList<>(List.of(launcher, "server"));
    command.addAll(flags);
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeIf(Environment::isSetting);
    builder.environment().put(SupervisorPipe.VARIABLE, "true");
    MemberProcess started = new MemberProcess(member, builder.start());
    Thread.ofPlatform().name(member.name()).start(started::relayLog);
    return started;
  }

  ClusterPlan.Member member() {
    return member;
  }

  long pid() {
    return process.pid();
  }

  /// Completes with true once the member serves clients, or with false if it exits first.
  CompletableFuture<Boolean> ready() {
    return ready;
  }

  /// Completes once the member has exited and its whole log has been printed.
  CompletableFuture<Integer> exitCode() {
    return exitCode;
  }

  /// Asks the member to shut down gracefully, by closing its [SupervisorPipe].
  void stop() {
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void relayLog() {
    try (BufferedReader log = process.inputReader(UTF_8)) {
      for (String line = log.readLine(); line != null; line = log.readLine()) {
        if (line.equals(SupervisorPipe.READY_LINE)) {
          ready.complete(true);
        } else {
          System.out.println(member.name() + " | " + line);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      ready.complete(false);
      exitCode.complete(process.onExit().join().exitValue());
    }
  }
}
