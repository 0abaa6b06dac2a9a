package io.kvorum.cli.admin;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.LockInfo;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ShowResponse;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The admin API returns only the names of locks, so this command reads each queue with a range.
@Command(name = "locks", description = "List locks and elections, with their holders and queues.")
final class LocksCommand implements Runnable {
  private final CommandContext context;

  @Mixin private PrefixArgument prefix = new PrefixArgument();

  @Option(names = "--limit", description = "Show this many locks, or 0 for all (default: 100).")
  private long limit = 100;

  @Option(names = "--key-limit", description = "Show this many keys per lock (default: 10).")
  private int keyLimit = 10;

  LocksCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    if (keyLimit < 1) {
      throw CommandException.badArguments("--key-limit must be at least 1");
    }
    AdminSession session = new AdminSession(context);
    TextTable table =
        new TextTable(context::println, "LOCK", "POSITION", ">REVISION", "KEY", "USER");
    LocksRequest.Builder request =
        LocksRequest.newBuilder().setPrefix(prefix.value()).setFindOrphans(true);
    long listed = 0;
    do {
      request.setLimit(limit == 0 ? 0 : limit - listed);
      LocksResponse page = await(session.admin().locks(request.build()));
      session.printer().print(page, _ -> {});
      page.getLocksList().forEach(lock -> printQueue(session, table, lock));
      table.flush();
      for (LockInfo lock : page.getLocksList()) {
        if (lock.getOrphans() > 0) {
          context.warn(
              "%s has %s without a lease. Such a key blocks the lock until it is deleted."
                  .formatted(
                      Escaping.key(lock.getPrefix()), Humanize.count(lock.getOrphans(), "key")));
        }
      }
      listed += page.getLocksCount();
      request.setStart(page.getNext());
    } while (!request.getStart().isEmpty() && (limit == 0 || listed < limit));

    if (!request.getStart().isEmpty()) {
      context.warn("There are more locks. Use --limit 0 to see them all.");
    } else if (listed == 0 && !session.printer().isJson()) {
      context.warn("No locks.");
    }
  }

  private void printQueue(AdminSession session, TextTable table, LockInfo lock) {
    String name = Escaping.key(lock.getPrefix());
    Get oldestFirst =
        Get.of(RequestRange.prefix(lock.getPrefix()))
            .sorted(SortTarget.CREATE, SortOrder.ASCEND)
            .keysOnly()
            .limit(keyLimit);
    try {
      session
          .printer()
          .print(
              await(session.client().kv().get(oldestFirst)),
              queue -> add(session, table, name, queue));
    } catch (RpcException e) {
      if (e.code() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      context.warn("The queue of " + name + " is missing, because you may not read all of it.");
    }
  }

  private static void add(AdminSession session, TextTable table, String name, RangeResponse queue) {
    for (int i = 0; i < queue.getKvsCount(); i++) {
      ByteString key = queue.getKvs(i).getKey();
      ShowResponse shown =
          await(session.admin().show(ShowRequest.newBuilder().setKey(key).build()));
      table.add(
          name,
          (i == 0 ? "holder" : Humanize.number(i))
              + (shown.hasVersion() && shown.getVersion().getLease() == 0 ? " (no lease)" : ""),
          queue.getKvs(i).getCreateRevision(),
          Escaping.key(key),
          Humanize.name(shown.getModified().getPrincipal()));
    }
    if (queue.getMore()) {
      table.add(
          name,
          "("
              + Humanize.number(queue.getCount() - queue.getKvsCount())
              + " more; see --key-limit)");
    }
  }
}
