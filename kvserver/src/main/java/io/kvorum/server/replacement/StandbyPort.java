package io.kvorum.server.replacement;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.peer.StandbyServer;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.peer.PeerService;
import io.kvorum.server.tls.PeerTls;
import java.io.IOException;
import java.util.Optional;

/// The peer port of a waiting member, which serves its report to other waiting members.
record StandbyPort(PeerTls tls, StandbyServer server) implements AutoCloseable {
  static StandbyPort open(MemberConfig config, PeerReport report) throws IOException {
    Optional<String> body = Optional.of(PeerReports.encode(report));
    PeerTls tls = PeerTls.start(config.tls().peers(), unused -> {});
    try {
      return new StandbyPort(
          tls,
          StandbyServer.bind(
              PeerService.prepareAddresses(config),
              tls,
              path -> body.filter(unused -> path.equals(PeerReports.PATH))));
    } catch (Throwable failure) {
      tls.close();
      throw failure;
    }
  }

  /// See [StandbyServer#lastDialer].
  Optional<MemberId> lastDialer() {
    return server.lastDialer().map(PeerIdentity::member);
  }

  @Override
  public void close() {
    try (tls) {
      server.close();
    }
  }
}
