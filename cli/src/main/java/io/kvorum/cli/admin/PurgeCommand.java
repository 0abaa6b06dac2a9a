package io.kvorum.cli.admin;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.ResponseHeader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Erases history for good, for example a secret that has leaked. A compaction alone leaves it in
/// the undo window, and in files that have not been rewritten yet.
@Command(
    name = "purge",
    description =
        "Erase the history before a revision from every member's store. It cannot be undone.")
final class PurgeCommand implements Callable<Integer> {
  private static final Duration ARCHIVE_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final CommandContext context;

  @Parameters(
      paramLabel = "<when>",
      description = "The oldest revision, time or age to keep; 0s keeps only the present.")
  private RevisionArgument target = RevisionArgument.none();

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation.")
  private boolean confirmed;

  @Option(
      names = "--allow-archive-gap",
      description = "Also purge history that has not been archived yet.")
  private boolean allowsGap;

  PurgeCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (target.equals(RevisionArgument.none())) {
      throw CommandException.badArguments("0 is not a revision; 0s keeps only the present");
    }
    RpcClient client = context.client();
    long revision = target.resolve(() -> client);
    RevisionsResponse bounds =
        await(new AdminClient(client).revisions(RevisionsRequest.getDefaultInstance()));
    if (revision < 1 || revision > bounds.getCurrent().getRevision()) {
      throw CommandException.badArguments("revision " + revision + " does not exist");
    }
    if (!confirmed) {
      context.warn("Nothing before revision " + revision + " can be read or undone afterward.");
      Confirmation.ask(context);
    }

    if (!allowsGap) {
      awaitArchived(client, revision);
    }
    if (revision > bounds.getCompactRevision()) {
      compact(client, revision);
    }
    PurgeRequest purge = PurgeRequest.newBuilder().setRevision(revision).build();
    await(new AdminClient(client).purge(purge));
    context.println("Purged the history before revision " + revision + ".");
    List<String> pending = new ArrayList<>();
    for (Member member : await(client.members().list()).getMembersList()) {
      if (!erase(member, purge)) {
        pending.add(Humanize.name(member.getName()));
      }
    }
    context.println(
        """

        The purge cannot reach these copies:
          * Backups, the archive, and snapshots of the members' volumes.
          * Each member's Raft log, until later writes have replaced its segments.
          * The directories stale-N and etcd-original in the members' data and log directories.
          * The databases that repairs have kept, in member/damaged and member/repaired-TIME.
          * Standbys, mirrors, and the caches of clients.
          * Blocks that the file system has freed but not overwritten.
        If a credential has leaked, replace it.""");
    if (!pending.isEmpty()) {
      throw CommandException.notVerified(
          "the data may still be in the files of "
              + String.join(", ", pending)
              + "; repeat the command later");
    }
    return 0;
  }

  private static void awaitArchived(RpcClient client, long revision) throws InterruptedException {
    for (long startNanos = System.nanoTime(); ; Thread.sleep(POLL_INTERVAL)) {
      DoctorResponse report = await(new AdminClient(client).doctor());
      if (!report.hasArchivedRevision() || report.getArchivedRevision() >= revision) {
        return;
      }
      if (System.nanoTime() - startNanos > ARCHIVE_TIMEOUT.toNanos()) {
        throw new CommandException(
            "nothing was purged, because the archive has not reached revision %d; purge that revision once it has, or add --allow-archive-gap"
                .formatted(revision));
      }
    }
  }

  /// Another client may compact first.
  private static void compact(RpcClient client, long revision) {
    try {
      await(client.kv().compact(revision));
    } catch (RpcException e) {
      if (await(new AdminClient(client).revisions(RevisionsRequest.getDefaultInstance()))
              .getCompactRevision()
          < revision) {
        throw e;
      }
    }
  }

  /// Rewrites a member's files, and returns whether that succeeded. The first call times out if the
  /// member is down.
  private boolean erase(Member member, PurgeRequest purge) {
    String name = Humanize.name(member.getName());
    if (member.getClientURLsCount() == 0 || member.getIsLearner()) {
      context.warn(name + ": it is a learner, or has not started");
      return false;
    }
    String url = member.getClientURLs(0);
    try {
      var probe = RevisionsRequest.getDefaultInstance();
      PurgeRequest erase = purge.toBuilder().setErase(true).build();
      if (!isFrom(member, await(new AdminClient(context.client(url)).revisions(probe)).getHeader())
          || !isFrom(
              member,
              await(new AdminClient(context.clientWithoutTimeout(url)).purge(erase)).getHeader())) {
        context.warn(name + ": its client URL " + url + " leads to another member");
        return false;
      }
    } catch (RpcException e) {
      context.warn(name + ": " + Rpcs.describe(e));
      return false;
    }
    context.println("Rewrote the files of " + name + ".");
    return true;
  }

  /// A member can advertise a load balancer, or `localhost`.
  private static boolean isFrom(Member member, ResponseHeader header) {
    return header.getMemberId() == member.getID();
  }
}
