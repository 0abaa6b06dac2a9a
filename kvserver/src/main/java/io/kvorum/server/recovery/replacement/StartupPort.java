package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.peer.StartupPeerServer;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Serves the report of a waiting member on its peer port, and notices if a member of an existing
/// cluster tries to reach it.
///
/// @param isAskedByMember whether a peer that has data has requested the report of this member
///   while its directory was empty. Such peers use [PeerReports#MEMBER_PATH]
record StartupPort(StartupPeerServer server, AtomicBoolean isAskedByMember)
    implements AutoCloseable {
  static StartupPort open(PeerEndpoint endpoint, Supplier<PeerReport> reports) throws IOException {
    AtomicBoolean isAskedByMember = new AtomicBoolean();
    return new StartupPort(
        endpoint.serveOnly(path -> {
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

  /// Returns whether a member of an existing cluster has tried to reach this one. A running member
  /// dials the peer port. A member that is still starting only requests the report, so that counts
  /// too if this member's directory is empty.
  boolean isContacted() {
    return server.isDialed() || isAskedByMember.get();
  }

  @Override
  public void close() {
    server.close();
  }
}
