package io.kvorum.server.service.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.response.FakeResponseStream;
import io.kvorum.server.response.ResponseSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests event framing (spec/api.md §3.3 "Fragment").
class WatchResponseEncoderTest {
  private static final int LIMIT = 1_000;
  private static final WatchMessage.Recipient UNFRAGMENTED =
      new WatchMessage.Recipient(5, false, false);
  private static final WatchMessage.Recipient FRAGMENTED =
      new WatchMessage.Recipient(5, true, true);

  private final WatchResponseEncoder encoder =
      new WatchResponseEncoder(new ResponseHeaders(11, new MemberId(12), () -> 3, () -> 0), LIMIT);

  private static EncodedEvent event(int valueBytes, int previousBytes) {
    KeyValue kv = keyValue(valueBytes);
    Event.Builder previous = Event.newBuilder();
    if (previousBytes > 0) {
      previous.setPrevKv(keyValue(previousBytes));
    }
    return new EncodedEvent(
        kv.getKey(),
        Change.Kind.PUT,
        Event.newBuilder().setKv(kv).build().toByteString(),
        previous.build().toByteString());
  }

  private static KeyValue keyValue(int valueBytes) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .build();
  }

  private List<WatchResponse> responses(WatchMessage.Recipient to, List<EncodedEvent> events)
      throws IOException {
    List<WatchResponse> responses = new ArrayList<>();
    FakeResponseStream stream = new FakeResponseStream(0);
    stream.sender.send(piece -> {
      encoder.frames(new WatchMessage.Events(to, 42, events)).forEach(it -> it.addTo(piece));
      return ResponseSource.LAST;
    });
    for (ByteString bytes : stream.readMessages()) {
      WatchResponse response = WatchResponse.parseFrom(bytes);
      assertThat(response.toByteString()).isEqualTo(bytes);
      responses.add(response);
    }
    return responses;
  }

  @Test
  void events_framed_matchCanonicalEncoding() throws IOException {
    List<WatchResponse> responses = responses(UNFRAGMENTED, List.of(event(300, 300), event(0, 0)));

    assertThat(responses).hasSize(1);
    assertThat(responses.getFirst().getHeader().getRevision()).isEqualTo(42);
    assertThat(responses.getFirst().getEventsList())
        .containsExactly(
            Event.newBuilder().setKv(keyValue(300)).build(),
            Event.newBuilder().setKv(keyValue(0)).build());
  }

  @Test
  void prevKvRequested_framed_isIncludedInEvent() throws IOException {
    List<WatchResponse> responses = responses(FRAGMENTED, List.of(event(10, 20)));

    assertThat(responses.getFirst().getEvents(0).getPrevKv()).isEqualTo(keyValue(20));
  }

  @Test
  void responseBelowLimit_fragmentsAllowed_isNotSplit() throws IOException {
    List<WatchResponse> responses = responses(FRAGMENTED, List.of(event(400, 0), event(400, 0)));

    assertThat(responses).hasSize(1);
    assertThat(responses.getFirst().getFragment()).isFalse();
  }

  @Test
  void singleEventAboveLimit_fragmentsAllowed_isNotSplit() throws IOException {
    assertThat(responses(FRAGMENTED, List.of(event(2_000, 0)))).hasSize(1);
  }

  @Test
  void eventsNearLimit_fragmentsAllowed_onlySingleEventFragmentsExceedLimit() throws IOException {
    List<WatchResponse> responses =
        responses(
            FRAGMENTED,
            List.of(event(400, 0), event(400, 0), event(400, 0), event(2_000, 0), event(1, 0)));

    assertThat(responses.stream().map(WatchResponse::getEventsCount)).containsExactly(2, 1, 1, 1);
    assertThat(responses.stream().map(WatchResponse::getFragment))
        .containsExactly(true, true, true, false);
    assertThat(responses).allMatch(response -> response.getWatchId() == 5);
  }

  @Test
  void exactlyTheLimit_fragmentsAllowed_isSplit() throws IOException {
    int totalSize =
        responses(FRAGMENTED, List.of(event(400, 0), event(400, 0))).getFirst().getSerializedSize();
    // The flag `fragment` adds two bytes, and larger events have longer length fields.
    int missing = LIMIT - 2 - totalSize;

    assertThat(responses(FRAGMENTED, List.of(event(400, 0), event(400 + missing, 0)))).hasSize(2);
    assertThat(responses(FRAGMENTED, List.of(event(400, 0), event(399 + missing, 0)))).hasSize(1);
  }

  @Test
  void responseTooLargeForGrpc_sent_failsTheCallWithItsSize() {
    FakeResponseStream stream = new FakeResponseStream(0);

    stream.sender.send(piece -> {
      WatchFrame.withoutEvents(ByteString.EMPTY).addHeadTo(piece, 1L << 31, 2_048);
      return ResponseSource.LAST;
    });

    assertThat(stream.closedWith.orElseThrow().getDescription()).contains("(2147483648 vs.");
  }
}
