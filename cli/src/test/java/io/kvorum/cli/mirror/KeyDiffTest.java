package io.kvorum.cli.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.kvorum.client.core.KeyRange;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class KeyDiffTest {
  @AutoClose private final FakeCluster source = new FakeCluster();
  @AutoClose private final FakeCluster destination = new FakeCluster();

  /// The mismatches, each as its key followed by the sides that have it.
  private List<String> diff() {
    List<String> mismatches = new ArrayList<>();
    new KeyDiff(
            new RangeScanner(source.connect(), KeyRange.all(), 17, _ -> {}),
            RangeScanner.latest(destination.connect(), KeyRange.all()))
        .forEach(
            mismatch ->
                mismatches.add(
                    mismatch.key().toStringUtf8()
                        + (mismatch.source().isPresent() ? " source" : "")
                        + (mismatch.destination().isPresent() ? " destination" : "")));
    return mismatches;
  }

  @Test
  void divergedClusters_diffed_yieldEachMismatchInKeyOrder() {
    destination.put("extra", "1");
    source.put("lease", "2", 7);
    destination.put("lease", "2", 8);
    source.put("missing", "3");
    source.put("same", "4", 7);
    destination.put("same", "4", 7);
    source.put("value", "5");
    destination.put("value", "6");
    source.put("ü", "7");

    assertThat(diff())
        .containsExactly(
            "extra destination",
            "lease source destination",
            "missing source",
            "value source destination",
            "ü source");
  }

  @Test
  void progressMarkers_diffed_areIgnored() {
    source.put("kvorum/mirror/a", "1");
    destination.put("kvorum/mirror/b", "2");

    assertThat(diff()).isEmpty();
  }

  @Test
  void severalPages_diffed_yieldEachKeyOnceFromOneRevision() {
    IntStream.range(0, 1200).forEach(i -> source.put("key" + i, "value"));

    assertThat(diff()).hasSize(1200).doesNotHaveDuplicates();
    assertThat(source.server.requests(RangeRequest.class))
        .hasSizeGreaterThan(2)
        .allMatch(request -> request.getRevision() == 17);
  }

  @Test
  void oversizedPage_rejected_isRetriedWithALowerLimit() {
    source.put("a", "1");
    source.server.handle(
        KVGrpc.getRangeMethod(),
        request -> {
          if (request.getLimit() > 1) {
            throw Status.RESOURCE_EXHAUSTED.asRuntimeException();
          }
          return source.range(request);
        });

    assertThat(diff()).containsExactly("a source");
  }

  @Test
  void compactedRevision_diffed_forcesAResync() {
    source.server.fail(KVGrpc.getRangeMethod(), Status.Code.OUT_OF_RANGE, "compacted");

    assertThatThrownBy(this::diff).isInstanceOf(ResyncException.class);
  }
}
