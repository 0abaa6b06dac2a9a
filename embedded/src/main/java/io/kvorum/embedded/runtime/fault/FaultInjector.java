package io.kvorum.embedded.runtime.fault;

import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tracks the active faults of a temporary cluster, so that they can all be ended at once.
/// Thread-safe.
public final class FaultInjector {
  private final Set<Fault> active = ConcurrentHashMap.newKeySet();
  private final List<MemberFaults> members = new CopyOnWriteArrayList<>();
  private final ResponseDropper responses = new ResponseDropper();

  /// Returns the faults of a new member. Pass them as the hooks on each of its starts.
  public MemberFaults newMember() {
    MemberFaults member = new MemberFaults(this, responses);
    members.add(member);
    return member;
  }

  /// See [TestCluster#loseNextResponse].
  public Fault loseNextResponse() {
    return track(responses.arm());
  }

  /// Returns a fault that runs `end` at most once: when it is closed, or in [#endAll].
  public Fault track(Runnable end) {
    Fault fault =
        new Fault() {
          @Override
          public void close() {
            if (active.remove(this)) {
              end.run();
            }
          }
        };
    active.add(fault);
    return fault;
  }

  /// Ends all active faults. Blocked requests are discarded along with their connections, because
  /// they could otherwise be applied after the caller has emptied the store.
  public void endAll() {
    members.forEach(MemberFaults::discardBlockedRequests);
    active.forEach(Fault::close);
  }
}
