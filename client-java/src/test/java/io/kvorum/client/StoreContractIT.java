package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

class StoreContractIT {
  @ContractTest
  void put_thenGet_returnsTheValue(KvorumClient client) {
    client.put("k", "v");

    assertThat(client.get("k").orElseThrow().value()).isEqualTo("v");
  }
}
