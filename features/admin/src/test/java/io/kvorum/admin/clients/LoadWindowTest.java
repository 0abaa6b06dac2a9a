package io.kvorum.admin.clients;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.server.admission.LoadCounter.MessageKind.OTHER_REQUEST;
import static io.kvorum.server.admission.LoadCounter.MessageKind.READ_REQUEST;
import static io.kvorum.server.admission.LoadCounter.MessageKind.RESPONSE;
import static io.kvorum.server.admission.LoadCounter.MessageKind.WRITE_REQUEST;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.admin.ClientLoad;
import io.kvorum.proto.admin.PrefixLoad;
import io.kvorum.proto.health.Load;
import org.junit.jupiter.api.Test;

class LoadWindowTest {
  private static final ClientKey ALICE = new ClientKey("10.0.0.1", "alice", "curl");
  private static final ClientKey BOB = new ClientKey("10.0.0.1", "bob", "curl");

  private final LoadWindow window = new LoadWindow();

  /// `System.nanoTime` can be negative, so these tests start below zero.
  private static long at(long millis) {
    return (millis - 7_000) * 1_000_000;
  }

  @Test
  void steadyLoad_windowRollsOver_totalStaysConstant() {
    for (long millis = 0; millis < 20_000; millis += 10) {
      if (millis >= 5_000) {
        assertThat(window.summarize(at(millis)).total().getReads()).isEqualTo(500);
      }
      window.add(at(millis), ALICE, null, READ_REQUEST, 1);
    }
  }

  @Test
  void singleRequest_timePasses_isShownUntilItLeavesWindow() {
    window.add(at(500), ALICE, copyFromUtf8("a/"), WRITE_REQUEST, 30);
    window.add(at(1_500), ALICE, copyFromUtf8("a/"), RESPONSE, 7);

    assertThat(window.summarize(at(4_999)).busiestPrefixes(10))
        .extracting(PrefixLoad::getLoad)
        .containsExactly(
            Load.newBuilder().setWrites(1).setReceivedBytes(30).setSentBytes(7).build());
    assertThat(window.summarize(at(7_000)).busiestPrefixes(10)).isEmpty();
    assertThat(window.summarize(at(7_000)).busiestClients(10)).isEmpty();
  }

  @Test
  void severalClients_summarized_rankedByRequestsThenBytes() {
    ClientKey watcher = new ClientKey("10.0.0.2", "watcher", "");
    window.add(at(0), watcher, null, RESPONSE, 1_000_000);
    window.add(at(0), ALICE, null, OTHER_REQUEST, 10);
    window.add(at(0), BOB, null, READ_REQUEST, 20);

    assertThat(window.summarize(at(1)).busiestClients(10))
        .extracting(ClientLoad::getPrincipal)
        .containsExactly("bob", "alice", "watcher");
  }

  @Test
  void floodOfPrefixes_summarized_totalIsExactAndSourcesAreBounded() {
    for (int i = 0; i < 10_000; i++) {
      window.add(at(0), ALICE, copyFromUtf8(i + "/"), WRITE_REQUEST, 1);
    }

    LoadSummary summary = window.summarize(at(1));
    assertThat(summary.total().getWrites()).isEqualTo(10_000);
    assertThat(summary.busiestPrefixes(10_000)).hasSizeBetween(1, LoadWindow.SKETCH_CAPACITY);
  }
}
