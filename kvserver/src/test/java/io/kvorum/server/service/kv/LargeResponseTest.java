package io.kvorum.server.service.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.kvorum.server.service.kv.LargeResponse.Segment;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LargeResponseTest {
  /// A transaction can have thousands of ranges, and each keeps a key of 32 KiB once it has been
  /// read.
  @Test
  void segment_hasBeenRead_isNoLongerReachable() {
    List<Segment> segments = new ArrayList<>();
    Stream.of("first", "second")
        .forEach(it -> segments.add(new Segment.Fixed(ByteString.copyFromUtf8(it))));
    WeakReference<Segment> reference = new WeakReference<>(segments.getFirst());
    LargeResponse response = new LargeResponse(segments);
    segments.clear();

    assertThat(response.readPiece(7).toStringUtf8()).isEqualTo("firstse");

    await()
        .until(
            () -> {
              System.gc();
              return reference.refersTo(null);
            });
    assertThat(response.readPiece(4).toStringUtf8()).isEqualTo("cond");
  }
}
