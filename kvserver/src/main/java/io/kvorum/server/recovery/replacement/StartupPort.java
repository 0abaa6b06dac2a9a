package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.peer.StartupPeerServer;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Serves the report of a waiting member to other waiting members, on the peer port.
record StartupPort(StartupPeerServer server, AtomicBoolean isAskedByMember)
    implements AutoCloseable {
  static StartupPort open(PeerEndpoint endpoint, Supplier<PeerReport> reports) throws IOException {
    AtomicBoolean isAskedByMember = new AtomicBoolean();
    return new StartupPort(
        endpoint.serveOnly(
            path -> {
              PeerReport report = reports.get();
              boolean isMember = path.equals(PeerReports.MEMBER_PATH);
              if (isMember && StartupPolicy.isEmpty(report)) {
                isAskedByMember.set(true);
              }
              return Optional.of(PeerReports.encode(report))
                  .filter(unused -> isMember || path.equals(PeerReports.PATH));
            }),
        isAskedByMember);
  }

  /// Returns whether a member of some cluster has tried to connect. One that is still starting does
  /// not dial, so for an empty directory, its request for the report counts too.
  boolean isContacted() {
    return server.isDialed() || isAskedByMember.get();
  }

  @Override
  public void close() {
    server.close();
  }
}
