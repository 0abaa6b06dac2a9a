package io.kvorum.server.replacement;

import io.kvorum.invariant.ErrorMessages;
import io.kvorum.invariant.Threads;
import io.kvorum.replica.data.PeerUrlsFile;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Stops a running member whose data directory turns out to be stale, because the peers that know
/// better were unreachable when it started. It also keeps the [PeerUrlsFile] up to date.
///
/// A rejection only prompts a survey. The member stops if [StartupPolicy] would replace it right
/// away, and so never while the cluster needs it. Runs on the `staleness-monitor` thread.
public final class StalenessMonitor implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StalenessMonitor.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final MemberConfig config;
  private final LocalMember local;
  private final Supplier<ClusterState> cluster;
  private final Supplier<List<String>> rejections;
  private final PeerUrlsFile peerUrlsFile;
  private final Consumer<Throwable> onStale;
  private final BlockingQueue<Runnable> removal = new ArrayBlockingQueue<>(1);
  private final Thread thread;
  private List<Member> savedMembers = List.of();

  /// The failure with which the monitor stops a member.
  static final class RejectedException extends RuntimeException {
    private RejectedException() {
      super("the peers have rejected the data directory, and have a quorum without it");
    }
  }

  StalenessMonitor(
      MemberConfig config,
      LocalMember local,
      Supplier<ClusterState> cluster,
      Supplier<List<String>> rejections,
      Consumer<Throwable> onStale) {
    this.config = config;
    this.local = local;
    this.cluster = cluster;
    this.rejections = rejections;
    this.peerUrlsFile = new PeerUrlsFile(config.identity().dataDirectory());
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

  /// Called when the member has learned that its ID was removed. Runs `leave` unless the ID has a
  /// successor with the same peer URLs. Never blocks.
  public void onRemoved(Runnable leave) {
    var unused = removal.offer(leave); // reported only once
  }

  private void run() {
    try {
      Optional<Runnable> leave = Optional.empty();
      while (true) {
        List<Member> members = cluster.get().membership().getMembersList();
        saveUrls(members);
        if ((leave.isPresent() || !rejections.get().isEmpty()) && isStale(urlsOf(members))) {
          onStale.accept(new RejectedException());
          return;
        }
        if (leave.isPresent()) {
          leave.get().run();
          return;
        }
        leave = Optional.ofNullable(removal.poll(INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
      }
    } catch (InterruptedException e) {
      // The member is closing.
    }
  }

  private boolean isStale(List<List<String>> seeds) throws InterruptedException {
    Survey survey =
        new Survey(seeds, Surveyor.collect(seeds, config.tls().peers()), Optional.empty());
    return StartupPolicy.shouldStop(local, survey, config.consensus().electionTimeout());
  }

  private void saveUrls(List<Member> members) {
    if (members.equals(savedMembers)) {
      return;
    }
    savedMembers = members;
    try {
      peerUrlsFile.write(members);
    } catch (IOException e) {
      if (!Thread.currentThread().isInterrupted()) {
        log.atWarn().addKeyValue("error", ErrorMessages.of(e)).log("cannot save the peers' URLs");
      }
    }
  }

  private static List<List<String>> urlsOf(List<Member> members) {
    return members.stream().map(member -> List.copyOf(member.getPeerUrlsList())).toList();
  }

  @Override
  public void close() {
    thread.interrupt();
    Threads.joinUninterruptibly(thread);
  }
}
