package io.kvorum.server.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestWindowTest {
  private static final int FRAME_BYTES = 16 << 10;

  private final RequestWindow window = new RequestWindow();
  private long drainCount;
  private boolean isPingInFlight;

  @ParameterizedTest
  @CsvSource({"1, 1", "10, 80", "100, 80", "200, 300"})
  void memberKeepsUp_windowGrowsUntilTheLinkIsTheLimit(int megabits, int roundTripMillis) {
    int linkBytes = megabits * 125 * roundTripMillis;

    roundTrips(16, linkBytes, /* keepsUp= */ true);

    assertThat(window.bytes() / 2).isGreaterThanOrEqualTo(linkBytes);
    assertThat(window.bytes())
        .isLessThanOrEqualTo(Math.max(RequestWindow.INITIAL_BYTES, 16 * linkBytes));
  }

  @Test
  void memberFallsBehind_windowShrinksToTheMinimum() {
    roundTrips(20, Integer.MAX_VALUE, /* keepsUp= */ true);
    assertThat(window.bytes()).isEqualTo(RequestWindow.MAX_BYTES);

    roundTrips(18, Integer.MAX_VALUE, /* keepsUp= */ false);

    assertThat(window.bytes()).isEqualTo(64 << 10);
  }

  @Test
  void memberCatchesUp_windowGrowsFromTheMinimum() {
    roundTrips(18, Integer.MAX_VALUE, /* keepsUp= */ false);

    roundTrips(20, Integer.MAX_VALUE, /* keepsUp= */ true);

    assertThat(window.bytes()).isEqualTo(RequestWindow.MAX_BYTES);
  }

  @Test
  void clientSendsLittle_windowKeepsItsSize() {
    roundTrips(20, Integer.MAX_VALUE, /* keepsUp= */ true);

    roundTrips(10_000, FRAME_BYTES, /* keepsUp= */ true);

    assertThat(window.bytes()).isEqualTo(RequestWindow.MAX_BYTES);
  }

  @Test
  void acknowledgmentsWithoutPings_changeNothing() {
    for (int i = 0; i < 10; i++) {
      window.onPingAck(i);
    }

    assertThat(window.bytes()).isEqualTo(RequestWindow.INITIAL_BYTES);
  }

  /// In the worst case, a client can use only half of the window in a round trip.
  private void roundTrips(int count, int linkBytes, boolean keepsUp) {
    for (int i = 0; i < count; i++) {
      boolean isAckDue = isPingInFlight;
      for (int left = Math.min(linkBytes, window.bytes() / 2); left > 0; left -= FRAME_BYTES) {
        isPingInFlight |= window.onData(Math.min(left, FRAME_BYTES), drainCount);
        drainCount += keepsUp ? 1 : 0;
      }
      if (isAckDue) {
        window.onPingAck(drainCount);
        isPingInFlight = false;
      }
    }
  }
}
