package io.kvorum.admin.inspect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.proto.admin.SearchRequest;
import java.util.List;
import java.util.stream.Stream;

/// Compiles each input as a regular expression, and matches it.
class SearchPatternFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return Stream.of(
            "(a{0,1000}){0,90}", ".{0,300}", "^(?:ab|ac)+[^\\d\\pL]*?$", "(?P<n>\\Qa{2}\\E){3,}\\b")
        .map(regex -> regex.getBytes(UTF_8))
        .toList();
  }

  @Override
  public void fuzz(byte[] input) {
    SearchRequest request =
        SearchRequest.newBuilder().setRegex(true).setPattern(new String(input, UTF_8)).build();
    try {
      var _ = new SearchPattern(request, () -> 0).find("aaab ac\n42 é");
    } catch (StatusRuntimeException e) {
      assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
    }
  }
}
