package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberAddressTest {
  @Test
  void entriesOfEachForm_parsed_haveNamesAndBothUrls() {
    List<String> entries = List.of("app-0.app.svc", "b=10.0.0.2:7000", "c=[::1]");

    assertThat(MemberAddress.parseAll(entries, "https"))
        .containsExactly(
            address("app-0", "https://app-0.app.svc:2379", "https://app-0.app.svc:2380"),
            address("b", "https://10.0.0.2:7000", "https://10.0.0.2:7001"),
            address("c", "https://[::1]:2379", "https://[::1]:2380"));
  }

  @Test
  void malformedOrAmbiguousEntries_parsed_areRejected() {
    for (List<String> entries :
        List.of(
            List.of("10.0.0.1"),
            List.of("a=2379"),
            List.of("a=http://a:2380"),
            List.of("a.east", "a.west"),
            List.of("a=localhost", "b=localhost"),
            List.of("a=localhost:2379", "b=localhost:2380"))) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> MemberAddress.parseAll(entries, "http"))
          .withMessageContaining("kvorum.embedded.members");
    }
  }

  private static MemberAddress address(String name, String clientUrl, String peerUrl) {
    return new MemberAddress(name, URI.create(clientUrl), URI.create(peerUrl));
  }
}
