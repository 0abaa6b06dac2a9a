package io.kvorum.replica.membership;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.Boot;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.proto.peer.PeerReport;
import java.nio.BufferUnderflowException;
import java.util.Base64;
import java.util.Optional;

/// Builds, encodes and decodes the body of the `/report` peer endpoint. Like the other endpoints,
/// it returns JSON: a single string that holds a [PeerReport] in Base64.
public final class PeerReports {
  public static final String PATH = "/report";

  /// The same endpoint, for a requester that has data. The request thus shows that a cluster
  /// exists.
  public static final String MEMBER_PATH = "/report/for-member";

  private PeerReports() {}

  /// Starts the report of a member whose data directory is readable.
  public static PeerReport.Builder newBuilder(
      long clusterId, Incarnation incarnation, MemberId self, KnownPeers known) {
    PeerReport.Builder report =
        PeerReport.newBuilder()
            .setClusterId(clusterId)
            .setIncarnationOrigin(incarnation.origin())
            .setIncarnationId(incarnation.id())
            .setMemberId(self.value());
    known
        .all()
        .forEach((member, peer) ->
            report.addKnownPeers(
                PeerReport.KnownPeer.newBuilder()
                    .setMemberId(member.value())
                    .setStoreUuid(peer.storeUuid().toString())
                    .setBootEpoch(peer.boot().epoch())
                    .setBootId(peer.boot().id())));
    return report;
  }

  public static Incarnation incarnationOf(PeerReport report) {
    return new Incarnation(report.getIncarnationOrigin(), report.getIncarnationId());
  }

  public static Boot bootOf(PeerReport.KnownPeer known) {
    return new Boot(known.getBootEpoch(), known.getBootId());
  }

  public static String encode(PeerReport report) {
    return '"' + Base64.getEncoder().encodeToString(report.toByteArray()) + '"';
  }

  /// Serves the endpoint at `path` for a member that has no data.
  public static Optional<String> respondAsEmpty(String path) {
    return path.equals(PATH) || path.equals(MEMBER_PATH)
        ? Optional.of(encode(PeerReport.newBuilder().setState(PeerReport.State.EMPTY).build()))
        : Optional.empty();
  }

  /// Returns empty if the body is malformed.
  public static Optional<PeerReport> decode(String body) {
    if (body.length() < 2 || !body.startsWith("\"") || !body.endsWith("\"")) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          PeerReport.parseFrom(Base64.getDecoder().decode(body.substring(1, body.length() - 1))));
    } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
      return Optional.empty();
    }
  }

  /// Returns the history of a running member, or empty if the report has no valid one.
  public static Optional<TermHistory> historyOf(PeerReport report) {
    try {
      return Optional.of(TermHistory.decode(report.getTermStarts(), report.getAppliedIndex()))
          .filter(history -> !history.starts().isEmpty());
    } catch (BufferUnderflowException | InvariantViolationException e) {
      return Optional.empty();
    }
  }
}
