package io.kvorum.server.replacement;

import io.kvorum.raft.peer.StandbyServer;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.peer.PeerService;
import io.kvorum.server.tls.PeerTls;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// The peer port of a waiting member, which serves its report to other waiting members.
record StandbyPort(PeerTls tls, StandbyServer server, AtomicBoolean isAskedByMember)
    implements AutoCloseable {
  static StandbyPort open(MemberConfig config, PeerReport report) throws IOException {
    Optional<String> body = Optional.of(PeerReports.encode(report));
    AtomicBoolean isAskedByMember = new AtomicBoolean();
    PeerTls tls = PeerTls.start(config.tls().peers(), unused -> {});
    try {
      return new StandbyPort(
          tls,
          StandbyServer.bind(
              PeerService.prepareAddresses(config),
              tls,
              path -> {
                boolean isMember = path.equals(PeerReports.MEMBER_PATH);
                if (isMember && report.getState() == PeerReport.State.EMPTY) {
                  isAskedByMember.set(true);
                }
                return body.filter(unused -> isMember || path.equals(PeerReports.PATH));
              }),
          isAskedByMember);
    } catch (Throwable failure) {
      tls.close();
      throw failure;
    }
  }

  /// Returns whether a member of some cluster has tried to connect. One that is still starting does
  /// not dial, so for an empty directory, its request for the report counts too.
  boolean isContacted() {
    return server.isDialed() || isAskedByMember.get();
  }

  @Override
  public void close() {
    try (tls) {
      server.close();
    }
  }
}
