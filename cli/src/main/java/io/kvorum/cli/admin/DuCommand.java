package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.AdminClient;
import io.kvorum.proto.admin.Child;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.StoreUsage;
import io.kvorum.proto.admin.Usage;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "du", description = "Show what takes up the space under a prefix, largest first.")
final class DuCommand implements Runnable {
  private static final int MAX_LIMIT = 10_000;
  private static final int MAX_SKIPPED_LEVELS = 8;
  private static final Comparator<Child> LARGEST_FIRST =
      Comparator.comparingLong((Child child) -> -child.getUsage().getBytes())
          .thenComparing(Child::getKey, ByteString.unsignedLexicographicalComparator());

  private final CommandContext context;

  @Parameters(arity = "0..1")
  private ByteString prefix = ByteString.EMPTY;

  @Option(names = "--separator", description = "The byte that ends a directory (default: /).")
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
    ListResponse outermost = largestChildren(session, prefix);
    ListResponse listing = outermost;
    // A level with a single directory, such as Kubernetes' /registry/, explains nothing.
    for (int i = 0; i < MAX_SKIPPED_LEVELS && isSingleDirectory(listing); i++) {
      listing = largestChildren(session, listing.getChildren(0).getKey());
    }
    if (outermost.hasStore()) {
      listing = listing.toBuilder().setStore(outermost.getStore()).build();
    }
    session.printer().print(listing, this::print);
  }

  private static boolean isSingleDirectory(ListResponse listing) {
    return listing.getChildrenCount() == 1
        && !listing.getMore()
        && listing.getChildren(0).getDirectory();
  }

  /// Merges a listing into one response that has only the largest children.
  private ListResponse largestChildren(AdminSession session, ByteString parent) {
    ListResponse.Builder merged = ListResponse.newBuilder();
    Queue<Child> largest = new PriorityQueue<>(LARGEST_FIRST.reversed());
    session.readStream(
        AdminClient::list,
        ListRequest.newBuilder().setPrefix(parent).setSeparator(separator).build(),
        response -> {
          merged.mergeFrom(response.toBuilder().clearChildren().build());
          largest.addAll(response.getChildrenList());
          while (largest.size() > limit) {
            largest.remove();
            merged.setMore(true);
          }
        });
    return merged.addAllChildren(largest.stream().sorted(LARGEST_FIRST).toList()).build();
  }

  private void print(ListResponse listing) {
    Usage total = listing.getTotal();
    TextTable table = new TextTable(context::println, ">SIZE", ">SHARE", ">KEYS", "NAME");
    Usage.Builder others = total.toBuilder();
    for (Child child : listing.getChildrenList()) {
      add(table, Escaping.key(child.getKey()), child.getUsage(), total);
      // Concurrent writes can make the children larger than the total, which is measured first.
      others.setKeys(Math.max(0, others.getKeys() - child.getUsage().getKeys()));
      others.setBytes(Math.max(0, others.getBytes() - child.getUsage().getBytes()));
    }
    if (listing.getMore()) {
      add(table, "(others)", others.build(), total);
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
        Humanize.percent(usage.getBytes(), total.getBytes()),
        Humanize.number(usage.getKeys()),
        name);
  }

  private void print(StoreUsage store) {
    context.println("Live data:  " + size(store.getLiveBytes()) + ", including overhead");
    context.println("History:    " + size(store.getHistoryBytes()) + ", which compaction frees");
    context.println("Quota:      " + describeQuota(store));
  }

  private static String describeQuota(StoreUsage store) {
    long quota = store.getQuotaBytes();
    if (quota == 0) {
      return "none";
    }
    String share = Humanize.percent(store.getLiveBytes() + store.getHistoryBytes(), quota);
    String forecast =
        store.hasSecondsUntilQuota()
            ? ", full in about %s at the recent rate"
                .formatted(Humanize.duration(Duration.ofSeconds(store.getSecondsUntilQuota())))
            : "";
    return size(quota) + ", " + share + " used" + forecast;
  }
}
