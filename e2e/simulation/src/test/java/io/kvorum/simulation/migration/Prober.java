package io.kvorum.simulation.migration;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.proto.standby.StandbyStatus;
import java.util.Optional;
import java.util.Set;

/// A client that keeps writing to one server, whatever its role, and reports to the [Ledger].
record Prober(Platform platform, Ledger ledger, Site site, Server server) {
  private static final Get ALL_KEYS = Get.prefix("w");

  /// Tries a write, or else a read.
  void probe() {
    if (server.isRunning() && !tryWrite()) {
      long sentMillis = platform.nowMillis();
      Optional<StandbyStatus> healthy =
          site.source().filter(_ -> platform.chance(0.4)).flatMap(_ -> findHealthyStandby());
      Optional<Set<String>> keys =
          site.source().isPresent() ? readStandby() : execute(platform.nowMillis(), ALL_KEYS);
      if (healthy.isPresent() && keys.isPresent()) {
        platform.record("green doctor", server.toString());
        ledger.checkHealthy(site, sentMillis, healthy.get(), keys.get());
      }
    }
  }

  private boolean tryWrite() {
    String key = ledger.newWrite(site);
    Optional<Set<String>> keys = execute(platform.nowMillis(), Put.of(key, ""), ALL_KEYS);
    if (keys.isPresent()) {
      platform.record("acknowledged write", key + " on " + server);
      ledger.checkWrite(key, keys.get());
    }
    return keys.isPresent();
  }

  /// A standby that does not follow refuses linearizable reads, but must still keep its keys. A
  /// serializable read is just as current if another linearizable call has preceded it.
  private Optional<Set<String>> readStandby() {
    long sentMillis = platform.nowMillis();
    return server
        .call(client -> client.auth().status())
        .flatMap(_ -> execute(sentMillis, ALL_KEYS.serializable()));
  }

  private Optional<Set<String>> execute(long sentMillis, Op... operations) {
    Optional<Set<String>> keys =
        server
            .call(client -> client.kv().txn(Txn.when().then(operations)))
            .map(response -> response.getResponsesList().getLast().getResponseRange().getKvsList())
            .map(contents -> ledger.checkRead(site, sentMillis, contents));
    keys.ifPresent(it -> server.onServed(sentMillis, it));
    return keys;
  }

  /// Returns the status if `doctor` would exit with 0 for a standby that follows its source.
  private Optional<StandbyStatus> findHealthyStandby() {
    return server
        .call(client -> new AdminClient(client).doctor())
        .filter(
            report -> report.getSeverity() == Severity.OK || report.getSeverity() == Severity.INFO)
        .map(DoctorResponse::getStandby)
        .filter(status -> status.getPhase() == StandbyStatus.Phase.FOLLOWING);
  }
}
