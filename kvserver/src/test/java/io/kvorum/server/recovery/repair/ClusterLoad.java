package io.kvorum.server.recovery.repair;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.kvorum.common.Threads;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.server.RunningMember;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/// A client that keeps writing to all members of a cluster.
final class ClusterLoad implements AutoCloseable {
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(5);

  private final List<RunningMember> members;
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final Thread writer = new Thread(this::write);

  ClusterLoad(List<RunningMember> members) {
    this.members = members;
    writer.start();
  }

  private void write() {
    for (int i = 0; !Thread.currentThread().isInterrupted(); i++) {
      try {
        members.get(i % members.size()).put("load/" + i, "");
        acknowledged.add("load/" + i);
      } catch (StatusRuntimeException _) {
        // The member is down, or the cluster has no leader.
      }
      LockSupport.parkNanos(WRITE_INTERVAL.toNanos());
    }
  }

  /// Waits until the cluster has acknowledged more writes.
  void awaitWrites() {
    int target = acknowledged.size() + 10;
    eventually(() -> assertThat(acknowledged).hasSizeGreaterThan(target));
  }

  /// Checks that all members serve the same keys, including every acknowledged one.
  void assertConsistent() {
    awaitWrites();
    Set<String> expected = Set.copyOf(acknowledged);
    eventually(() -> {
      long revision = members.getFirst().put("fence", "");
      List<KeyValue> reference = members.getFirst().readAll(revision);
      assertThat(reference).map(kv -> kv.getKey().toStringUtf8()).containsAll(expected);
      for (RunningMember member : members) {
        assertThat(member.readAll(revision).equals(reference)).isTrue();
      }
    });
    members.forEach(RunningMember::assertNotStopped);
  }

  @Override
  public void close() {
    writer.interrupt();
    Threads.joinUninterruptibly(writer);
  }
}
