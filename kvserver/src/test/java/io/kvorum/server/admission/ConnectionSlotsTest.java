package io.kvorum.server.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.ManualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the connection limit through [MemoryLedger]. Of the 64 slots, 4 are the reserve.
class ConnectionSlotsTest {
  private static final int CAPACITY = 60;

  private final ManualClock clock = new ManualClock();
  private final MemoryLedger budget = new MemoryLedger(1 << 20, 1 << 20, 64, clock);

  @Test
  void moreAddressesThanSlots_keepReconnecting_thoseThatGotInStay() {
    List<ConnectionAccount> first = fillWithAddresses();

    for (int i = 0; i < 1_000; i++) {
      assertThat(connect("10.0.1." + i % 20).tryEstablish()).isFalse();
    }

    assertThat(first).noneMatch(ConnectionAccount::isClosed);
    assertThat(budget.refusals().count(Refusals.Reason.CONNECTIONS)).isEqualTo(1_000);
  }

  @Test
  void refusedAddress_reconnects_mustBackOffUntilThereIsRoom() {
    List<ConnectionAccount> first = fillWithAddresses();
    var _ = connect("10.0.1.1").tryEstablish();

    assertThat(connect("10.0.1.1").mustBackOff()).isTrue();
    assertThat(connect("10.0.1.2").mustBackOff()).isFalse();
    first.getFirst().close();
    assertThat(connect("10.0.1.1").mustBackOff()).isFalse();
  }

  @Test
  void refusedAddress_afterTheBackoff_canAuthenticateOrProbe() {
    var _ = fillWithAddresses();
    var _ = connect("10.0.1.1").tryEstablish();

    clock.advance(ConnectionSlots.BACKOFF);

    assertThat(connect("10.0.1.1").mustBackOff()).isFalse();
  }

  @Test
  void operatorInTheReserve_idleNewcomersFloodIt_stays() {
    var _ = fillWithAddresses();
    ConnectionAccount operator = connect("10.0.2.1");
    operator.openCall().finish();

    IntStream.range(0, 100).forEach(i -> connect("10.0.1." + i));

    assertThat(operator.isClosed()).isFalse();
    assertThat(budget.connections()).hasSize(64);
  }

  @Test
  void oneAddressHasEverySlot_anotherConnects_displacesAnIdleConnection() {
    for (int i = 1; i < CAPACITY; i++) {
      var _ = connect("10.0.0.1").openCall();
    }
    ConnectionAccount idle = connect("10.0.0.1");

    assertThat(connect("10.0.0.2").tryEstablish()).isTrue();

    assertThat(idle.isClosed()).isTrue();
  }

  @Test
  void anonymousClientsHaveEverySlot_userFromTheSameAddress_displacesOne() {
    IntStream.range(0, 100).forEach(_ -> connect("10.0.0.1"));

    ConnectionAccount user = connect("10.0.0.1");
    assertThat(user.mustBackOff()).isFalse();
    user.authenticate("alice");

    assertThat(user.tryEstablish()).isTrue();
  }

  @Test
  void oneUserHasEverySlot_onlyAnotherUserDisplacesIt() {
    IntStream.range(0, CAPACITY).forEach(_ -> connect("10.0.0.1").authenticate("greedy"));

    assertThat(connect("10.0.0.2").tryEstablish()).isFalse();
    ConnectionAccount modest = connect("10.0.0.3");
    modest.authenticate("modest");

    assertThat(modest.tryEstablish()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void tenantsWithRandomDemands_keepReconnecting_displacementsStop(int seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int[] wanted = random.ints(random.nextInt(3, 40), 1, 40).toArray();
    List<List<ConnectionAccount>> open = new ArrayList<>();
    IntStream.of(wanted).forEach(_ -> open.add(new ArrayList<>()));

    for (int round = 0; round < 100; round++) {
      for (int tenant = 0; tenant < wanted.length; tenant++) {
        boolean wasDisplaced = open.get(tenant).removeIf(ConnectionAccount::isClosed);
        assertThat(wasDisplaced && round > 50).isFalse();
        for (int i = open.get(tenant).size(); i < wanted[tenant]; i++) {
          ConnectionAccount connection = connect("10.0.0." + tenant);
          if (tenant % 4 == 3) {
            connection.authenticate("user" + tenant);
          }
          if (connection.tryEstablish()) {
            open.get(tenant).add(connection);
          }
        }
      }
      assertThat(budget.connections()).hasSizeLessThanOrEqualTo(CAPACITY);
    }
  }

  private List<ConnectionAccount> fillWithAddresses() {
    return IntStream.range(0, CAPACITY).mapToObj(i -> connect("10.0.0." + i)).toList();
  }

  private ConnectionAccount connect(String address) {
    return budget.open(address, () -> {});
  }
}
