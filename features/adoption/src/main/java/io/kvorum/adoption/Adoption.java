package io.kvorum.adoption;

import static io.kvorum.server.config.KvorumSettings.MAX_KEY_BYTES;
import static io.kvorum.server.config.MaintenanceSettings.FORCE_NEW_CLUSTER;

import io.kvorum.adoption.AdoptionPolicy.Peer;
import io.kvorum.adoption.AdoptionPolicy.Step;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.peer.StartupPeerServer;
import io.kvorum.replica.data.AdoptionRecord;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.proto.peer.AdoptionDecision;
import io.kvorum.replica.proto.peer.AdoptionReport;
import io.kvorum.replica.proto.peer.AdoptionStatus;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.transport.net.PeerHttpResponse;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Takes over the data directory of a stopped etcd member, in agreement with the other members
/// (decision 29).
///
/// Each member describes its directory in a *report*, which it serves on its peer port. This class
/// polls the peers for theirs, asks [AdoptionPolicy] for the next step, and has [EtcdImporter]
/// carry it out, until the members have decided whose data to keep. Meanwhile, the peer port serves
/// nothing else, so any etcd that is still running sees a member that is down.
final class Adoption {
  private static final Logger log = LoggerFactory.getLogger(Adoption.class);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  /// The number of peer URLs that are polled at once, which is far more than any cluster has.
  /// Further URLs count as not responding.
  private static final int MAX_URLS = 64;

  private final MemberConfig config;
  private final Lifecycle lifecycle;
  private final EtcdImporter importer;
  private volatile AdoptionReport report; // read by the peer port
  private String status = "";

  private Adoption(MemberConfig config, Lifecycle lifecycle, EtcdImporter importer)
      throws IOException, DataDirectoryException {
    this.config = config;
    this.lifecycle = lifecycle;
    this.importer = importer;
    this.report = importer.report();
  }

  /// Makes the data directory Kvorum's if it is etcd's, and otherwise does nothing. This can wait
  /// indefinitely, until the thread is interrupted.
  ///
  /// @throws DataDirectoryException if the directory cannot be adopted, whatever the peers do
  static void run(
      MemberConfig config, PeerEndpoint peers, Lifecycle lifecycle, LogOptions logOptions)
      throws DataDirectoryException {
    MemberConfig.Identity identity = config.identity();
    var options =
        new EtcdImporter.Options(
            logOptions, config.minLeaseTtlSeconds(), config.get(MAX_KEY_BYTES));
    try (EtcdImporter importer =
        EtcdImporter.open(identity.dataDirectory(), identity.logDirectory(), options)
            .orElse(null)) {
      if (importer != null && !importer.tryInstallAlone()) {
        importer.install(new Adoption(config, lifecycle, importer).decide(peers));
      }
    } catch (IOException e) {
      throw DataDirectory.wrapIoException(identity.dataDirectory(), e);
    } catch (StoreOpenException | StorageException e) {
      throw new DataDirectoryException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DataDirectoryException("interrupted while waiting for the other members", e);
    }
  }

  private AdoptionDecision decide(PeerEndpoint peers)
      throws IOException, DataDirectoryException, InterruptedException {
    log.atInfo()
        .addKeyValue("member-id", Long.toHexString(report.getMemberId()))
        .addKeyValue("last-term", report.getLastTerm())
        .addKeyValue("last-index", report.getLastIndex())
        .addKeyValue("applied-index", report.getAppliedIndex())
        .log("found etcd's data directory");
    if (config.get(FORCE_NEW_CLUSTER)) {
      return AdoptionPolicy.decideAlone(report);
    }
    StartupPeerServer server = peers.serveOnly(this::serve);
    try (server) {
      while (true) {
        importer.checkDirectory();
        switch (AdoptionPolicy.decide(report, poll())) {
          case Step.Install(var decision) -> {
            return decision;
          }
          case Step.Convert(var membership, var revisions) -> {
            setStatus("this member is converting its data");
            report = report.toBuilder().mergeFrom(importer.convert(membership, revisions)).build();
          }
          case Step.DisableEtcd() -> {
            importer.disableEtcd();
            report = report.toBuilder().setEtcdDisabled(true).build();
          }
          case Step.Wait(var reason) -> {
            setStatus(reason);
            Thread.sleep(POLL_INTERVAL);
          }
        }
      }
    }
  }

  private Optional<String> serve(String path) {
    return path.equals(AdoptionRecord.PATH)
        ? Optional.of(AdoptionRecord.encode(AdoptionStatus.newBuilder().setReport(report)))
        : Optional.empty();
  }

  private void setStatus(String reason) {
    String next =
        report.getEtcdDisabled()
            ? reason + "; etcd can start here again only after 'kvorum snapshot revert'"
            : reason;
    if (!next.equals(status)) {
      status = next;
      lifecycle.on(new LifecycleEvent.StepStarted("etcd's data directories: " + next));
      log.atInfo().addKeyValue("status", next).log("switching from etcd");
    }
  }

  /// Returns the peers' responses by URL. It asks the members that this member's database lists,
  /// and then any others that their reports list, because the database can be out of date.
  private SortedMap<String, Peer> poll() throws InterruptedException {
    SortedMap<String, Peer> peers = new ConcurrentSkipListMap<>();
    Set<String> known = peerUrls(report);
    askAll(known, peers);
    Set<String> others = new TreeSet<>();
    for (Peer peer : peers.values()) {
      if (peer instanceof Peer.Waiting(var theirs)) {
        others.addAll(peerUrls(theirs));
      }
    }
    others.removeAll(known);
    askAll(others, peers);
    return peers;
  }

  private Set<String> peerUrls(AdoptionReport source) {
    Set<String> urls = new TreeSet<>();
    for (Member member : source.getMembership().getMembersList()) {
      if (member.getId() != report.getMemberId()) {
        urls.addAll(member.getPeerUrlsList());
      }
    }
    return urls;
  }

  private void askAll(Collection<String> urls, SortedMap<String, Peer> peers)
      throws InterruptedException {
    Threads.forEachInParallel(
        "peer-request",
        urls.stream().limit(MAX_URLS).toList(),
        url -> ask(url).ifPresent(peer -> peers.put(url, peer)));
  }

  private Optional<Peer> ask(String url) {
    return PeerHttpResponse.get(url, AdoptionRecord.PATH, REQUEST_TIMEOUT, config.tls().peers())
        .map(Adoption::classify);
  }

  /// Determines what is running at a peer URL. Kvorum responds in JSON even to a path that it does
  /// not serve, and etcd does not.
  private static Peer classify(PeerHttpResponse response) {
    if (!response.headers().getOrDefault("content-type", "").equals("application/json")) {
      return new Peer.Etcd();
    }
    AdoptionStatus status =
        AdoptionRecord.decode(response.body()).orElse(AdoptionStatus.getDefaultInstance());
    return switch (status.getStatusCase()) {
      case REPORT -> new Peer.Waiting(status.getReport());
      case DECISION -> new Peer.Decided(status.getDecision());
      case STATUS_NOT_SET -> new Peer.Unrelated();
    };
  }
}
