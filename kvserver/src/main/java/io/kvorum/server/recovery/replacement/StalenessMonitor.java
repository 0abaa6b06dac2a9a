package io.kvorum.server.recovery.replacement;

import static io.kvorum.server.member.config.Settings.ELECTION_TIMEOUT;

import io.kvorum.common.Threads;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.member.config.MemberConfig;
import io.kvorum.server.member.lifecycle.DirectoryRejectedException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Stops a member whose data directory turns out to be stale, because the peers that know better
/// were unreachable when it started.
///
/// A rejection only makes it poll the peers. The member stops if [StartupPolicy] would replace it
/// right away, and so never while the cluster needs it. Runs on the `staleness-monitor` thread.
public final class StalenessMonitor implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final MemberConfig config;
  private final Supplier<StartingMember> local;
  private final Supplier<List<Member>> members;
  private final Supplier<List<String>> rejections;
  private final Consumer<Throwable> onStale;
  private final BlockingQueue<Runnable> removal = new ArrayBlockingQueue<>(1);
  private final Thread thread;

  StalenessMonitor(
      MemberConfig config,
      Supplier<StartingMember> local,
      Supplier<List<Member>> members,
      Supplier<List<String>> rejections,
      Consumer<Throwable> onStale) {
    this.config = config;
    this.local = local;
    this.members = members;
    this.rejections = rejections;
    this.onStale = onStale;
    this.thread =
        Threads.withHandler(
                Threads.factory("staleness-monitor"), (unused, error) -> onStale.accept(error))
            .newThread(this::run);
  }

  StalenessMonitor start() {
    thread.start();
    return this;
  }

  /// Called when the member has learned that its ID was removed. Runs `onPermanentRemoval` unless
  /// the ID has a successor with the same peer URLs. Never blocks.
  public void onRemoved(Runnable onPermanentRemoval) {
    var unused = removal.offer(onPermanentRemoval); // reported only once
  }

  private void run() {
    try {
      while (true) {
        Runnable onPermanentRemoval = removal.poll(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        if ((onPermanentRemoval != null || !rejections.get().isEmpty()) && isStale()) {
          onStale.accept(new DirectoryRejectedException());
          return;
        }
        if (onPermanentRemoval != null) {
          onPermanentRemoval.run();
          return;
        }
      }
    } catch (InterruptedException e) {
      // The member is closing.
    }
  }

  private boolean isStale() throws InterruptedException {
    List<List<String>> seeds =
        members.get().stream().map(member -> List.copyOf(member.getPeerUrlsList())).toList();
    ReportCollector collector =
        new ReportCollector(
            config.tls().peers(), PeerReports.MEMBER_PATH, ReportCollector.LONG_TIMEOUT);
    ClusterView view = new ClusterView(seeds, collector.collect(seeds), /* isContacted= */ false);
    return StartupPolicy.shouldStop(local.get(), view, config.get(ELECTION_TIMEOUT));
  }

  @Override
  public void close() {
    thread.interrupt();
    Threads.joinUninterruptibly(thread);
  }
}
