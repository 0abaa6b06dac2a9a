package io.kvorum.server;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs the changes of a member's Raft status. A change of the leader also gets the sentence that
/// etcd logs, because log analyzers count those. Confined to the thread that reports the status.
final class RaftStatusLog {
  private static final Logger log = LoggerFactory.getLogger(RaftStatusLog.class);

  private Optional<MemberId> leader = Optional.empty();

  void onStatusChanged(RaftStatus status) {
    log.atInfo()
        .addKeyValue("role", status.role())
        .addKeyValue("term", status.term())
        .addKeyValue("leader", status.leader().map(Object::toString).orElse("none"))
        .log("raft status changed");
    if (!status.leader().equals(leader)) {
      log.info(
          "raft.node: {} {} at term {}", status.self(), describe(status.leader()), status.term());
      leader = status.leader();
    }
  }

  private String describe(Optional<MemberId> next) {
    if (next.isEmpty()) {
      return "lost leader " + leader.orElseThrow();
    }
    return leader
        .map(previous -> "changed leader from " + previous + " to " + next.get())
        .orElse("elected leader " + next.get());
  }
}
