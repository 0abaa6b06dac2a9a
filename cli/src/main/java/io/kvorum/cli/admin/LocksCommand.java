package io.kvorum.cli.admin;

import static io.kvorum.cli.command.Rpcs.await;

import io.grpc.Status;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.LockInfo;
import io.kvorum.proto.admin.LockQueue;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.proto.admin.QueueEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Lists the names of the locks, and then asks for the queue of each.
@Command(
    name = "locks",
    description = "List locks, elections, and semaphores, with their holders and queues.")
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
      List<String> notes = new ArrayList<>();
      page.getLocksList().forEach(lock -> printQueue(session, table, lock, notes));
      table.flush();
      notes.forEach(context::warn);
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

  private void printQueue(
      AdminSession session, TextTable table, LockInfo lock, List<String> notes) {
    LocksRequest request =
        LocksRequest.newBuilder().setQueue(lock.getPrefix()).setKeyLimit(keyLimit).build();
    try {
      LocksResponse response = await(session.admin().locks(request));
      if (!response.hasQueue()) {
        throw new CommandException(
            ExitCode.UNSUPPORTED, "the member is too old to tell who holds a lock; upgrade it");
      }
      session.printer().print(response, _ -> add(table, response.getQueue(), notes));
    } catch (RpcException e) {
      if (e.code() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      notes.add(
          "The queue of %s is missing, because you may not read all of it."
              .formatted(Escaping.key(lock.getPrefix())));
    }
  }

  private static void add(TextTable table, LockQueue queue, List<String> notes) {
    String name = Escaping.key(queue.getPrefix());
    for (QueueEntry entry : queue.getEntriesList()) {
      table.add(
          name,
          position(entry),
          entry.getCreateRevision(),
          Escaping.key(entry.getKey()),
          Humanize.name(entry.getModified().getPrincipal()));
    }
    if (queue.getOmitted() > 0) {
      table.add(name, "(" + Humanize.number(queue.getOmitted()) + " more; see --key-limit)");
    }
    queue.getEntriesList().stream()
        .map(QueueEntry::getState)
        .distinct()
        .forEach(state -> explain(state, name, queue.getPermits()).ifPresent(notes::add));
  }

  private static String position(QueueEntry entry) {
    String durable = entry.getLease() == 0 ? " (durable)" : "";
    return switch (entry.getState()) {
      case WAITING -> Humanize.number(entry.getPosition()) + durable;
      case HOLDER -> "holder" + durable;
      case HOLDER_IF_SEMAPHORE -> "holder if semaphore";
      case HOLDER_OR_BLOCKED -> "holder or blocked";
      case HOLDER_OR_WAITER -> "holder or waiter";
      case ORPHAN -> "(no lease)";
      case OTHER -> "(not a contender)";
      case UNRECOGNIZED -> "(unknown)";
    };
  }

  private static Optional<String> explain(QueueEntry.State state, String name, long permits) {
    return switch (state) {
      case HOLDER_IF_SEMAPHORE ->
          Optional.of(
              "%s looks like a semaphore with %s, because that number is the value of each key. If it is an election, only the first key leads."
                  .formatted(name, Humanize.count(permits, "permit")));
      case HOLDER_OR_BLOCKED ->
          Optional.of(
              "%s has a key that is older than its first contender. The Java client ignores that key, but other clients wait until it is deleted."
                  .formatted(name));
      case HOLDER_OR_WAITER ->
          Optional.of(
              "The key under %s either holds it, or waits for a durable permit of its parent."
                  .formatted(name));
      case WAITING, HOLDER, ORPHAN, OTHER, UNRECOGNIZED -> Optional.empty();
    };
  }
}
