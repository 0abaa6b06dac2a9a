package io.kvorum.cli.mirror;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.Put;
import io.kvorum.proto.etcd.KVGrpc;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class DestinationValidatorTest {
  private static final KeyRange RANGE = KeyRange.prefix("app/");
  private static final KeyRange MARKER_KEY = ProgressMarker.key(RANGE.key());
  private static final long CLUSTER_ID = 0xabc;

  @AutoClose private final FakeCluster source = new FakeCluster();
  @AutoClose private final FakeCluster destination = new FakeCluster();
  private final DestinationValidator check =
      new DestinationValidator(source.connect(), destination.connect(), RANGE, MARKER_KEY);

  private static void writeMarker(FakeCluster cluster, long clusterId) {
    cluster.put(Put.of(MARKER_KEY.key(), ProgressMarker.encode(clusterId, 17, "txn")).request());
  }

  private void checkKeys() {
    check.requireOnlyMirroredKeys(ProgressMarker.read(check.destination(), MARKER_KEY), CLUSTER_ID);
  }

  @Test
  void mirroredKeysAndKeysOutsideThePrefix_checked_pass() {
    destination.put("app/a", "1");
    writeMarker(destination, CLUSTER_ID);
    destination.put("other/b", "2");

    assertThatNoException().isThrownBy(this::checkKeys);
  }

  @Test
  void existingKeyWithoutAMarker_checked_isRejected() {
    destination.put("app/a", "1");

    assertThatThrownBy(this::checkKeys).hasMessageStartingWith("key \"app/a\" already exists");
  }

  @Test
  void keyWrittenAfterTheMarker_checked_isRejected() {
    writeMarker(destination, CLUSTER_ID);
    destination.put("app/a", "1");

    assertThatThrownBy(this::checkKeys).hasMessageStartingWith("key \"app/a\" was modified");
  }

  @Test
  void markerOfAnotherSource_checked_isRejected() {
    writeMarker(destination, 0xdef);

    assertThatThrownBy(this::checkKeys)
        .hasMessageStartingWith("the destination mirrors cluster def");
  }

  @Test
  void earlierMirrorStillWriting_checked_forcesAResync() {
    ProgressMarker before = ProgressMarker.read(check.destination(), MARKER_KEY);
    destination.put("app/a", "1");
    writeMarker(destination, CLUSTER_ID);

    assertThatThrownBy(() -> check.requireOnlyMirroredKeys(before, CLUSTER_ID))
        .isInstanceOf(ResyncException.class);
  }

  @Test
  void restoredDestination_missingALeasedKey_passes() {
    source.put("app/a", "1", 7);

    assertThatNoException().isThrownBy(() -> check.requireRestoredFrom(17));
  }

  @Test
  void restoredDestination_missingAPermanentKey_isRejected() {
    source.put("app/a", "1");

    assertThatThrownBy(() -> check.requireRestoredFrom(17))
        .hasMessageStartingWith("key \"app/a\" differs");
  }

  @Test
  void ownMarker_visibleOnTheSource_isRejected() {
    writeMarker(destination, CLUSTER_ID);
    writeMarker(source, CLUSTER_ID);

    assertThatThrownBy(check::requireDistinctClusters).hasMessageContaining("the same cluster");
  }

  @Test
  void sourceUser_deniedAccessToTheMarker_passes() {
    writeMarker(destination, CLUSTER_ID);
    source.server.fail(KVGrpc.getRangeMethod(), Status.Code.PERMISSION_DENIED, "denied");

    assertThatNoException().isThrownBy(check::requireDistinctClusters);
  }
}
