package io.kvorum.simulation.migration;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.common.FileOperations;
import io.kvorum.simulation.migration.Platform.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Finds the remedies in a server's log, in `doctor`'s report, and in the last command's output.
record Advice(Platform platform, Procedures operator, Server server) {
  /// @param phrase a regular expression for the text that recommends it
  private record Remedy(String phrase, Runnable procedure) {}

  /// Follows one of the remedies, and returns whether there was any.
  @CanIgnoreReturnValue
  boolean followAny() {
    String text =
        String.join(
            "\n",
            server.hasServedSince(platform.nowMillis() - 3_000) ? "" : server.log(),
            operator.lastOutput(),
            doctor());
    Optional<Remedy> remedy =
        platform.shuffled(remedies()).stream()
            .filter(it -> Pattern.compile(it.phrase()).matcher(text).find())
            .findFirst();
    if (remedy.isPresent()) {
      platform.record("remedy: " + remedy.get().phrase(), server.toString());
      remedy.get().procedure().run();
    }
    return remedy.isPresent();
  }

  private String doctor() {
    return server.call(client -> new AdminClient(client).doctor()).stream()
        .flatMap(report -> report.getFindingsList().stream())
        .map(finding -> finding.getMessage() + " " + finding.getRemedy())
        .collect(Collectors.joining("\n"));
  }

  private List<Remedy> remedies() {
    Site site = operator.site();
    List<Remedy> remedies =
        new ArrayList<>(
            List.of(
                new Remedy("alarm disarm`(?! on the source)", operator::disarmAsAdvised),
                new Remedy("--join=URL of a serving", () -> operator.rejoin(server)),
                new Remedy("--force-new-cluster", () -> operator.forceNewCluster(server)),
                new Remedy("restore a backup", () -> restartAfter(operator::restore)),
                new Remedy("--without-log", () -> restartAfter(this::restoreDatabase)),
                new Remedy(
                    "start Kvorum on every",
                    () -> restartAfter(() -> site.setProgram(Program.KVORUM))),
                new Remedy(
                    "start etcd (here )?again",
                    () -> restartAfter(() -> site.setProgram(Program.ETCD))),
                new Remedy("'kvorum snapshot revert'", this::revert),
                new Remedy("both etcd and Kvorum", () -> restartAfter(this::keepKvorumFiles))));
    if (site.source().isPresent()) {
      remedies.addAll(
          List.of(
              new Remedy("(promote`|this command) again", () -> operator.promote(() -> true)),
              new Remedy("--abort|abort the promotion", operator::abort),
              new Remedy(
                  "--discard-late-changes",
                  () -> operator.promote(() -> true, "--discard-late-changes")),
              new Remedy("--accept-users", operator::acceptUsers),
              new Remedy("promote --force", operator::force),
              new Remedy(
                  "--standby-auto-resync",
                  () -> restartAfter(() -> site.set("standby-auto-resync", "true"))),
              new Remedy(
                  "empty data directories",
                  () -> restartAfter(() -> site.servers().forEach(site::wipe)))));
    }
    return remedies;
  }

  private void restartAfter(Runnable change) {
    operator.site().stopAll();
    change.run();
    operator.site().startAll();
  }

  private void restoreDatabase() {
    if (operator.saveOffline(server, "--without-log")) {
      operator.restore();
    }
  }

  private void revert() {
    operator.revert(server);
    operator.site().start(server, Program.ETCD, Map.of());
  }

  /// The message warns that this gives up etcd's writes.
  private void keepKvorumFiles() {
    Path member = server.machine().dataDirectory().resolve("member");
    try (DirectoryStream<Path> files = Files.newDirectoryStream(member.resolve("wal"), "0*.wal")) {
      operator.site().onDamage(server, Set.of(), /* isEvident= */ false);
      for (Path file : files) {
        Files.delete(file);
      }
      FileOperations.deleteTree(member.resolve("snap"));
    } catch (NoSuchFileException _) {
      // The directory has been wiped since the message.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
