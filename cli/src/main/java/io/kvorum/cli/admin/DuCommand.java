package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;
import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.Child;
import io.kvorum.proto.admin.HistoryUsageRequest;
import io.kvorum.proto.admin.HistoryUsageResponse;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.StoreUsage;
import io.kvorum.proto.admin.Usage;
import io.kvorum.proto.admin.WriterUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "du", description = "Show what takes up the space under a prefix, largest first.")
final class DuCommand implements Runnable {
  private static final String OTHERS = "(others; see --limit)";
  private static final int MAX_REPORTED_WRITERS = 100;
  private static final int MAX_LIMIT = 10_000;
  private static final int MAX_SKIPPED_LEVELS = 8;
  private static final ByteString ROOT = ByteString.copyFromUtf8("/");
  private static final Comparator<Child> LARGEST_FIRST =
      Comparator.comparingLong((Child child) -> -bytes(child.getUsage()))
          .thenComparing(Child::getKey, ByteString.unsignedLexicographicalComparator());

  private final CommandContext context;

  @Mixin private PrefixArgument prefix = new PrefixArgument();

  @Option(
      names = "--separator",
      description = "The byte that ends a directory (default: /, and : until the first /).")
  private ByteString separator = ByteString.EMPTY;

  @Option(names = "--limit", description = "Show this many of the largest children (default: 20).")
  private int limit = 20;

  DuCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw CommandException.badArguments("--limit must be between 1 and " + MAX_LIMIT);
    }
    AdminSession session = new AdminSession(context);
    ByteString parent = prefix.value();
    HistoryUsageResponse history = history(session, parent);
    ListResponse outermost = largestChildren(session, parent, history);
    ListResponse listing = outermost;
    // A level with a single directory, such as Kubernetes' /registry/, explains nothing.
    for (int i = 0; i < MAX_SKIPPED_LEVELS && isSingleDirectory(listing); i++) {
      parent = listing.getChildren(0).getKey();
      history = history(session, parent);
      listing = largestChildren(session, parent, history);
    }
    if (parent.isEmpty()) {
      listing = expandRoot(session, listing);
    }
    if (outermost.hasStore()) {
      listing = listing.toBuilder().setStore(outermost.getStore()).build();
    }

    session.printer().print(listing, this::print);
    if (history.getHistoryBytes() > 0) {
      session.printer().print(history, this::printWriters);
    }
  }

  /// Replaces the directory `/` with its children, which is what it shows if it has no siblings.
  private ListResponse expandRoot(AdminSession session, ListResponse listing) {
    List<Child> children = new ArrayList<>(listing.getChildrenList());
    if (!children.removeIf(child -> child.getDirectory() && child.getKey().equals(ROOT))) {
      return listing;
    }
    ListResponse below = largestChildren(session, ROOT, history(session, ROOT));
    children.addAll(below.getChildrenList());
    return listing.toBuilder()
        .clearChildren()
        .addAllChildren(children.stream().sorted(LARGEST_FIRST).limit(limit).toList())
        .setMore(listing.getMore() || below.getMore() || children.size() > limit)
        .build();
  }

  private static long bytes(Usage usage) {
    return usage.getBytes() + usage.getHistoryBytes();
  }

  /// Returns no history unless the user has the root role.
  private HistoryUsageResponse history(AdminSession session, ByteString parent) {
    var request = HistoryUsageRequest.newBuilder().setPrefix(parent).setSeparator(separator);
    try {
      return await(session.admin().historyUsage(request.build()));
    } catch (RpcException e) {
      if (e.code() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      return HistoryUsageResponse.getDefaultInstance();
    }
  }

  private static boolean isSingleDirectory(ListResponse listing) {
    return listing.getChildrenCount() == 1
        && !listing.getMore()
        && listing.getChildren(0).getDirectory();
  }

  /// Merges a listing and its history into one response that has only the largest children.
  private ListResponse largestChildren(
      AdminSession session, ByteString parent, HistoryUsageResponse history) {
    Map<ByteString, Child> unlisted = new LinkedHashMap<>();
    history.getChildrenList().forEach(child -> unlisted.put(child.getKey(), child));
    ListResponse.Builder merged = ListResponse.newBuilder();
    Queue<Child> largest = new PriorityQueue<>(LARGEST_FIRST.reversed());
    Consumer<Child> add =
        child -> {
          largest.add(child);
          if (largest.size() > limit) {
            largest.remove();
            merged.setMore(true);
          }
        };
    session.readStream(
        AdminClient::list,
        ListRequest.newBuilder().setPrefix(parent).setSeparator(separator).build(),
        response -> {
          merged.mergeFrom(response.toBuilder().clearChildren().build());
          for (Child child : response.getChildrenList()) {
            Child past = unlisted.remove(child.getKey());
            add.accept(past == null ? child : child.toBuilder().mergeFrom(past).build());
          }
        });
    unlisted.values().forEach(add); // their keys have all been deleted
    merged.getTotalBuilder().setHistoryBytes(history.getHistoryBytes());
    return merged.addAllChildren(largest.stream().sorted(LARGEST_FIRST).toList()).build();
  }

  private void print(ListResponse listing) {
    Usage total = listing.getTotal();
    TextTable table =
        new TextTable(context::println, ">SIZE", ">HISTORY", ">SHARE", ">KEYS", "NAME");
    Usage.Builder others = total.toBuilder();
    for (Child child : listing.getChildrenList()) {
      Usage usage = child.getUsage();
      add(table, Escaping.key(child.getKey()), usage, total);
      // Concurrent writes can make the children larger than the total, which is measured first.
      others.setKeys(Math.max(0, others.getKeys() - usage.getKeys()));
      others.setBytes(Math.max(0, others.getBytes() - usage.getBytes()));
      others.setHistoryBytes(Math.max(0, others.getHistoryBytes() - usage.getHistoryBytes()));
    }
    if (listing.getMore()) {
      add(table, OTHERS, others.build(), total);
    }
    add(table, "(total)", total, total);
    table.flush();
    if (listing.hasStore()) {
      context.println("");
      print(listing.getStore());
    }
  }

  private static void add(TextTable table, String name, Usage usage, Usage total) {
    table.add(
        size(usage.getBytes()),
        usage.getHistoryBytes() == 0 ? Humanize.NONE : size(usage.getHistoryBytes()),
        Humanize.percent(bytes(usage), bytes(total)),
        Humanize.number(usage.getKeys()),
        name);
  }

  /// A list of only anonymous writers would say nothing.
  private void printWriters(HistoryUsageResponse history) {
    if (history.getWritersList().stream().allMatch(writer -> writer.getPrincipal().isEmpty())) {
      return;
    }
    context.println("");
    TextTable table = new TextTable(context::println, ">HISTORY", ">SHARE", "WRITER");
    long otherBytes = history.getHistoryBytes();
    for (WriterUsage writer :
        history.getWritersList().subList(0, Math.min(limit, history.getWritersCount()))) {
      long bytes = writer.getHistoryBytes();
      table.add(
          size(bytes),
          Humanize.percent(bytes, history.getHistoryBytes()),
          Humanize.name(writer.getPrincipal()));
      otherBytes -= bytes;
    }
    if (otherBytes > 0 && history.getWritersCount() >= Math.min(limit + 1, MAX_REPORTED_WRITERS)) {
      table.add(size(otherBytes), Humanize.percent(otherBytes, history.getHistoryBytes()), OTHERS);
    }
    table.flush();
  }

  private void print(StoreUsage store) {
    context.println("Live data:  " + size(store.getLiveBytes()) + ", including overhead");
    context.println("History:    " + size(store.getHistoryBytes()) + ", which compaction frees");
    context.println("Quota:      " + describeQuota(store));
    if (store.getUndoWindowBytes() > 0) {
      context.println(
          "Undo:       "
              + size(store.getUndoWindowBytes())
              + " of compacted history, outside the quota");
    }
  }

  private static String describeQuota(StoreUsage store) {
    long quota = store.getQuotaBytes();
    if (quota == 0) {
      return "none";
    }
    String share = Humanize.percent(store.getLiveBytes() + store.getHistoryBytes(), quota);
    String forecast =
        store.getSecondsUntilQuota() > 0
            ? ", full in about %s at the recent rate"
                .formatted(Humanize.duration(Duration.ofSeconds(store.getSecondsUntilQuota())))
            : "";
    return size(quota) + ", " + share + " used" + forecast;
  }
}
