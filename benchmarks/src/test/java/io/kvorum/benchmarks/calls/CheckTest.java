package io.kvorum.benchmarks.calls;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.RangeResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

class CheckTest {
  @Test
  void exact_otherHeadersAndMessageBoundaries_findsNoDifference() {
    assertThat(
            Check.EXACT.findDifference(
                List.of(range(1, 5, "a", "b")), List.of(range(2, 5, "a"), range(3, 5, "b"))))
        .isEmpty();
  }

  @Test
  void exact_otherOrderRevisionOrLength_findsADifference() {
    var expected = List.of(range(1, 5, "a", "b"));

    assertThat(List.of(range(1, 5, "b", "a"), range(1, 6, "a", "b"), range(1, 5, "a")))
        .allMatch(actual -> Check.EXACT.findDifference(expected, List.of(actual)).isPresent());
  }

  @Test
  void looserChecks_ignoreOnlyWhatTheyName() {
    var expected = List.of(range(1, 5, "a", "b"));
    var reordered = List.of(range(1, 5, "b", "a"));
    var later = List.of(range(1, 6, "a", "b"));

    assertThat(Check.UNORDERED.findDifference(expected, reordered)).isEmpty();
    assertThat(Check.UNORDERED.findDifference(expected, later)).isPresent();
    assertThat(Check.WITHOUT_REVISIONS.findDifference(expected, later)).isEmpty();
    assertThat(Check.WITHOUT_REVISIONS.findDifference(expected, reordered)).isPresent();
  }

  private static Response<RangeResponse> range(long memberId, long revision, String... keys) {
    RangeResponse.Builder response = RangeResponse.newBuilder();
    response.getHeaderBuilder().setMemberId(memberId);
    for (String key : keys) {
      response.addKvsBuilder().setKey(copyFromUtf8(key)).setModRevision(revision);
    }
    return response::build;
  }
}
