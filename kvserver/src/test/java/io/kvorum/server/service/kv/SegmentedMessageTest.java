package io.kvorum.server.service.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.kvorum.server.response.FakeResponseStream;
import io.kvorum.server.response.Piece;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SegmentedMessageTest {
  /// A transaction can have thousands of ranges, and each keeps a key of 32 KiB once it has been
  /// read.
  @Test
  void segment_hasBeenRead_isNoLongerReachable() {
    List<Segment> segments = new ArrayList<>();
    Stream.of(1, 2 * Piece.MIN_BYTES)
        .forEach(length -> segments.add(new Segment.Fixed(ByteString.copyFrom(new byte[length]))));
    WeakReference<Segment> reference = new WeakReference<>(segments.getFirst());
    SegmentedMessage message = new SegmentedMessage(segments, 0);
    segments.clear();
    FakeResponseStream stream = new FakeResponseStream(0);

    stream.sender.send(piece -> CompletableFuture.completedFuture(message.writeNextTo(piece)));

    await()
        .until(() -> {
          System.gc();
          return reference.refersTo(null);
        });
    assertThat(stream.readMessages().getFirst().size()).isEqualTo(1 + 2 * Piece.MIN_BYTES);
  }
}
