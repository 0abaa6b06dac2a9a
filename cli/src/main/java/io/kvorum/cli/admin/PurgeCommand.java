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
import io.kvorum.proto.admin.PurgeBase;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.ResponseHeader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Erases history for good, for example a secret that has leaked. A compaction alone leaves it in
/// the undo window, and in files that have not been rewritten yet.
@Command(
    name = "purge",
    description =
        "Erase the history before a revision from every member's files. It cannot be undone.")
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
    Map<String, PurgeBase> archives = new LinkedHashMap<>();
    for (Member member : leaderFirst(client)) {
      String name = Humanize.name(member.getName());
      Optional<PurgeResponse> response = erase(member, purge);
      if (response.isEmpty() || !report(name, response.get())) {
        pending.add(name);
      }
      response
          .filter(PurgeResponse::hasArchive)
          .ifPresent(it -> archives.put(name, it.getArchive()));
    }
    boolean hasBases = archives.isEmpty() || reportArchive(archives);
    context.println(
        """

        The purge cannot reach these copies:
          * Backups, older objects in the archive, and snapshots of the members' volumes.
          * The files of removed members, standbys, mirrors, and the caches of clients.
          * Blocks that the file system has freed but not overwritten.
        The names of the keys that revision %d deleted stay until a later revision is purged.
        If a credential has leaked, replace it.\
        """
            .formatted(revision));
    List<String> doubts = new ArrayList<>();
    if (!pending.isEmpty()) {
      doubts.add("the data may still be in the files of " + String.join(", ", pending));
    }
    if (!hasBases) {
      doubts.add("the archive may lack a base without the data");
    }
    if (!doubts.isEmpty()) {
      throw CommandException.notVerified(String.join("; ", doubts) + "; repeat the command later");
    }
    return 0;
  }

  /// A snapshot is a copy of the leader's files, and would bring the data back to an erased member.
  private static List<Member> leaderFirst(RpcClient client) {
    long leader = await(client.maintenance().status()).getLeader();
    return await(client.members().list()).getMembersList().stream()
        .sorted(Comparator.comparing(member -> member.getID() != leader))
        .toList();
  }

  /// Prints what a member has done, and returns whether none of its files can hold the data.
  private boolean report(String name, PurgeResponse response) {
    if (!response.getErased()) {
      context.warn(
          name + ": its version rewrites the store, but does not erase the log; upgrade it");
      return false;
    }
    context.println("Erased it from the store and the log of " + name + ".");
    for (String copy : response.getRetainedCopiesList()) {
      context.warn(
          "%s: %s is an earlier copy of its data; delete it if you no longer need it"
              .formatted(name, Humanize.name(copy)));
    }
    return response.getRetainedCopiesCount() == 0;
  }

  /// Prints the new bases, and returns whether every writer has one. There is none if the leader
  /// changes in such a way that each member is asked while another writes the bucket.
  private boolean reportArchive(Map<String, PurgeBase> archives) {
    boolean hasBase = false;
    boolean hasError = false;
    for (Map.Entry<String, PurgeBase> archive : archives.entrySet()) {
      PurgeBase base = archive.getValue();
      if (!base.getError().isEmpty()) {
        hasError = true;
        context.warn(archive.getKey() + ": the archive has no new base: " + base.getError());
      } else if (!base.getName().isEmpty()) {
        hasBase = true;
        context.println(
            """

            The archive has a new base, %1$s/%2$s
            The purged data stays in the objects of %1$s with a log index below %3$d.\
            """
                .formatted(base.getTimeline(), base.getName(), base.getCleanIndex()));
      }
    }
    if (hasBase) {
      context.println(
          """

          Those objects expire as usual. To remove them now, and give up restoring the points before
          the new base, do this for each timeline above:
            1. Check that this succeeds without a warning:
               kvorum snapshot verify ARCHIVE --incarnation TIMELINE
               If the archive is encrypted, add --identity KEY_FILE.
            2. Delete the objects in bases/ and then in changes/ whose index is below the one given.
               It is the number in the "-iINDEX-" of an object's name.
            3. Verify again.
          Other timelines can also hold the data, but can be another cluster's only backup.\
          """);
    }
    return hasBase && !hasError;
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

  /// Has a member erase its files, and returns empty if that fails. The first call times out if the
  /// member is down.
  private Optional<PurgeResponse> erase(Member member, PurgeRequest purge) {
    String name = Humanize.name(member.getName());
    if (member.getClientURLsCount() == 0 || member.getIsLearner()) {
      context.warn(name + ": it is a learner, or has not started");
      return Optional.empty();
    }
    String url = member.getClientURLs(0);
    try {
      var probe = RevisionsRequest.getDefaultInstance();
      if (isFrom(
          member, await(new AdminClient(context.client(url)).revisions(probe)).getHeader())) {
        PurgeRequest erase = purge.toBuilder().setErase(true).build();
        PurgeResponse response =
            await(new AdminClient(context.clientWithoutTimeout(url)).purge(erase));
        if (isFrom(member, response.getHeader())) {
          return Optional.of(response);
        }
      }
      context.warn(name + ": its client URL " + url + " leads to another member");
    } catch (RpcException e) {
      context.warn(name + ": " + Rpcs.describe(e));
    }
    return Optional.empty();
  }

  /// A member can advertise a load balancer, or `localhost`.
  private static boolean isFrom(Member member, ResponseHeader header) {
    return header.getMemberId() == member.getID();
  }
}
