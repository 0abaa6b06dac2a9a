package io.kvorum.server.recovery.replacement;

import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;

import io.kvorum.common.Threads;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.DirectoryRejectedException;
import io.kvorum.server.member.bootstrap.ReportCollector;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Stops a running member if its data directory turns out to be stale, so that the member can be
/// replaced. The check at startup misses a stale directory if the only peers that have recorded a
/// later start of this member are unreachable at the time.
///
/// When such a peer returns, it rejects the member's connection. A rejection alone does not stop
/// the member, or one mistaken peer could take the cluster down. Instead, the monitor collects the
/// peers' reports every second for as long as the rejection lasts. It stops the member only if the
/// cluster has replaced it already, or has a quorum without it and can replace it right away
/// ([StartupPolicy#shouldStop]).
///
/// Runs on the `staleness-monitor` thread.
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

  /// Reports that the member's ID has been removed from the cluster. Never blocks.
  ///
  /// If the cluster has replaced the member, so that a new ID has its peer URLs, the monitor
  /// reports the directory as stale. Otherwise, an operator has removed the member, and the monitor
  /// runs `onPermanentRemoval`.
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
