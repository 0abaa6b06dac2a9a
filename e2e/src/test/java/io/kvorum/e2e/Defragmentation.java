package io.kvorum.e2e;

import static io.kvorum.e2e.Polling.await;

import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.DefragmentRequest;
import java.io.IOException;

/// Defragments a member to force a flush, which lets it truncate its log. A request alone is not
/// enough: the member responds immediately, and ignores it if a defragmentation is running.
public final class Defragmentation {
  private static final String FINISHED = "etcd_disk_backend_defrag_duration_seconds_count";

  private Defragmentation() {}

  /// Returns once a defragmentation has both started and finished during this call.
  public static void defragment(ClusterMember member) throws IOException, InterruptedException {
    defragment(
        member.process(),
        () -> {
          var _ = member.maintenance().defragment(DefragmentRequest.getDefaultInstance());
        });
  }

  /// Like [#defragment(ClusterMember)], but `request` sends the requests.
  public static void defragment(ServerProcess member, Runnable request)
      throws IOException, InterruptedException {
    double target = member.metric(FINISHED) + 2; // the first may have started before this call
    await("a defragmentation")
        .until(() -> {
          request.run();
          return member.metric(FINISHED) >= target;
        });
  }
}
