package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.RETAINED_HISTORY;
import static io.kvorum.simulation.workload.Workloads.bytes;

import com.google.protobuf.ByteString;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.KeyDifference;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import io.kvorum.proto.admin.ValueOptions;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reads a member's undo window through the admin API, and sometimes purges it. Whatever the member
/// has been through, and however far its window reaches, a result must be that of the full history.
final class UndoWorkload {
  private static final ValueOptions WHOLE_VALUES =
      ValueOptions.newBuilder().setMaxBytes(1 << 20).build();

  private final Workloads shared;
  private final Scheduler scheduler;
  private final Client client;
  private long purgedRevision;

  UndoWorkload(Workloads shared, Client client) {
    this.shared = shared;
    this.scheduler = shared.scheduler;
    this.client = client;
  }

  void step() {
    scheduler.sleepMillis(100, 1_000);
    SimulatedHost member = client.anyMember();
    client
        .call(member, AdminGrpc.getRevisionsMethod(), RevisionsRequest.getDefaultInstance())
        .response()
        .ifPresent(bounds -> read(member, bounds));
  }

  private void read(SimulatedHost member, RevisionsResponse bounds) {
    long oldest = bounds.getOldest().getRevision();
    long compacted = bounds.getCompactRevision();
    RETAINED_HISTORY.check(
        oldest >= purgedRevision && oldest <= Math.max(1, compacted),
        "%s has %s after a purge at %s",
        member,
        bounds,
        purgedRevision);
    long from =
        scheduler.chance(0.3)
            ? oldest
            : scheduler.random().nextLong(oldest, Math.max(oldest, compacted) + 1);
    long to = scheduler.random().nextLong(from, bounds.getCurrent().getRevision() + 1);
    if (scheduler.chance(0.5) ? checkDiff(member, from, to) : checkHistory(member, from, to)) {
      scheduler
          .timeline()
          .count(from < compacted ? "read in the undo window" : "read in the history");
    }
    if (scheduler.chance(0.03)
        && client
            .call(AdminGrpc.getPurgeMethod(), PurgeRequest.newBuilder().setRevision(from).build())
            .isOk()) {
      purgedRevision = Math.max(purgedRevision, from);
      scheduler.timeline().count("undo window purged");
    }
  }

  private boolean checkDiff(SimulatedHost member, long from, long to) {
    DiffRequest request =
        DiffRequest.newBuilder()
            .setSelector(KeySelector.newBuilder().addPrefixes(bytes("k/")))
            .setFrom(at(from))
            .setTo(at(to))
            .setValues(WHOLE_VALUES)
            .build();
    Optional<List<DiffResponse>> responses =
        client.readStream(member, AdminGrpc.getDiffMethod(), request);
    if (responses.isPresent()) {
      Map<ByteString, ByteString> values = values(from);
      for (DiffResponse response : responses.get()) {
        for (KeyDifference difference : response.getDifferencesList()) {
          ByteString before = values.remove(difference.getKey());
          RETAINED_HISTORY.check(
              difference.hasFrom()
                  ? difference.getFrom().getValue().getContent().equals(before)
                  : before == null,
              "%s returned %s for %s",
              member,
              difference,
              request);
          if (difference.hasTo()) {
            values.put(difference.getKey(), difference.getTo().getValue().getContent());
          }
        }
      }
      RETAINED_HISTORY.check(
          values.equals(values(to)), "%s has missed a key in %s", member, request);
    }
    return responses.isPresent();
  }

  private Map<ByteString, ByteString> values(long revision) {
    Map<ByteString, ByteString> values = new HashMap<>();
    shared
        .history
        .range(bytes("k/"), bytes("k0"), revision)
        .forEach(kv -> values.put(kv.getKey(), kv.getValue()));
    return values;
  }

  private boolean checkHistory(SimulatedHost member, long from, long to) {
    ByteString key = Workloads.key(scheduler.random().nextInt(shared.keyCount));
    HistoryRequest request =
        HistoryRequest.newBuilder()
            .setSelector(KeySelector.newBuilder().addKeys(key))
            .setSince(at(from))
            .setUntil(at(to))
            .build();
    Optional<List<HistoryResponse>> responses =
        client.readStream(member, AdminGrpc.getHistoryMethod(), request);
    if (responses.isPresent()) {
      List<String> actual =
          responses.get().stream()
              .flatMap(response -> response.getChangesList().stream())
              .map(change ->
                  change.getRevision().getRevision() + "/" + change.getVersion().getVersion())
              .toList();
      List<String> expected =
          shared.history.changes(key, from, to).stream()
              .map(kv -> kv.getModRevision() + "/" + kv.getVersion())
              .toList();
      RETAINED_HISTORY.check(
          actual.equals(expected),
          "%s returned %s, not %s, for %s",
          member,
          actual,
          expected,
          request);
    }
    return responses.isPresent();
  }

  private static RevisionSelector at(long revision) {
    return RevisionSelector.newBuilder().setRevision(revision).build();
  }
}
