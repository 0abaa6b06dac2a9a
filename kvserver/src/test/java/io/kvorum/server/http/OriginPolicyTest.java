package io.kvorum.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.peer.RequestTarget;
import io.kvorum.server.http.HttpEndpoints.HttpAccess;
import io.kvorum.server.http.OriginPolicy.Verdict;
import io.kvorum.server.transport.net.RequestHead;
import io.kvorum.server.transport.net.SimpleHttpResponse.Header;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the origin and host checks (spec/operations.md §2). The member advertises `n1.example`.
class OriginPolicyTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # TLS | Host                   | Origin                          | verdict
          false | any.example:2379       |                                 | ALLOWED
          false |                        |                                 | ALLOWED
          false | 127.0.0.1:2379         | http://127.0.0.1:2379           | ALLOWED
          false | 10.1.2.3:2379          | http://10.1.2.3:2379            | ALLOWED
          false | localhost:2379         | http://localhost:2379           | ALLOWED
          false | [::1]:2379             | http://[::1]:2379               | ALLOWED
          false | [2001:DB8::7]          | http://[2001:db8::7]            | ALLOWED
          false | N1.example:2379        | http://n1.example:2379          | ALLOWED
          true  | n1.example:2379        | https://n1.example:2379         | ALLOWED
          # Default ports
          false | n1.example:80          | http://n1.example               | ALLOWED
          true  | n1.example:443         | https://n1.example              | ALLOWED
          true  | n1.example:80          | https://n1.example              | CROSS_ORIGIN
          false | n1.example             | http://n1.example:8080          | CROSS_ORIGIN
          false | [::1]                  | http://[::1]:2379               | CROSS_ORIGIN
          # A proxy that terminates TLS, and the reverse
          false | n1.example             | https://n1.example              | ALLOWED
          true  | n1.example             | http://n1.example               | CROSS_ORIGIN
          true  | n1.example:2379        | http://n1.example:2379          | CROSS_ORIGIN
          # Other pages
          false | 127.0.0.1:2379         | http://evil.example             | CROSS_ORIGIN
          false | 127.0.0.1:2379         | http://127.0.0.1:8080           | CROSS_ORIGIN
          false | 127.0.0.1:2379         | http://localhost:2379           | CROSS_ORIGIN
          false | n1.example             | http://n1.example.evil.example  | CROSS_ORIGIN
          false | n1.example             | http://n1.example@evil.example  | CROSS_ORIGIN
          false | n1.example             | http://n1.example, http://other | CROSS_ORIGIN
          false | localhost              | chrome-extension://localhost    | CROSS_ORIGIN
          false | 127.0.0.1:2379         | null                            | CROSS_ORIGIN
          false | 127.0.0.1:2379         | ''                              | CROSS_ORIGIN
          false |                        | http://127.0.0.1:2379           | CROSS_ORIGIN
          # DNS rebinding
          false | evil.example:2379      | http://evil.example:2379        | UNKNOWN_HOST
          true  | evil.example:2379      | https://evil.example:2379       | UNKNOWN_HOST
          false | 127.0.0.1.evil.example | http://127.0.0.1.evil.example   | UNKNOWN_HOST
          false | localhost.evil.example | http://localhost.evil.example   | UNKNOWN_HOST
          false | evil-n1.example        | http://evil-n1.example          | UNKNOWN_HOST
          false | dead.beef              | http://dead.beef                | UNKNOWN_HOST
          """)
  void defaults_requestArrives_onlyOwnPagesAreAllowed(
      boolean isEncrypted, @Nullable String host, @Nullable String origin, Verdict expected) {
    assertThat(policy(null, null).check(request(host, origin), isEncrypted)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # cors     | whitelist | TLS   | Host       | Origin           | verdict
          *          |           | false | other      | http://evil      | ALLOWED
          *          |           | false | other      | null             | ALLOWED
          http://app |           | false | other      | http://app       | ALLOWED
          http://app |           | false | other      | http://app:81    | CROSS_ORIGIN
          http://app |           | false | localhost  | http://localhost | ALLOWED
          http://app |           | false | evil       | http://evil      | UNKNOWN_HOST
                     | *         | false | evil       | http://evil      | ALLOWED
                     | *         | false | localhost  | http://evil      | CROSS_ORIGIN
                     | lb        | false | lb:2379    | http://lb:2379   | ALLOWED
                     | lb        | true  | lb         | https://lb       | ALLOWED
                     | lb        | true  | evil       | https://evil     | UNKNOWN_HOST
                     | lb        | true  | other      |                  | ALLOWED
                     | lb        | false | other      |                  | HOST_NOT_WHITELISTED
                     | lb        | false | 127.0.0.1  |                  | HOST_NOT_WHITELISTED
          *          | lb        | false | other      | http://app       | HOST_NOT_WHITELISTED
                     | ::1       | false | [::1]:2379 |                  | ALLOWED
          """)
  void flagsSet_requestArrives_listedOriginsAndHostsAreAllowed(
      @Nullable String cors,
      @Nullable String whitelist,
      boolean isEncrypted,
      String host,
      @Nullable String origin,
      Verdict expected) {
    assertThat(policy(cors, whitelist).check(request(host, origin), isEncrypted))
        .isEqualTo(expected);
  }

  @Test
  void proxyThatTerminatesTls_forwardsRequestOfHttpPage_isCrossOrigin() {
    TreeMap<String, String> headers =
        new TreeMap<>(request("n1.example", "http://n1.example").headers());
    headers.put("x-forwarded-proto", "https");

    Verdict verdict =
        policy(null, null)
            .check(new RequestHead("POST", new RequestTarget("/", ""), headers), false);

    assertThat(verdict).isEqualTo(Verdict.CROSS_ORIGIN);
  }

  @ParameterizedTest
  @CsvSource({
    ",           http://app,",
    ",           ,",
    "http://app, http://evil,",
    "http://app, http://app, http://app",
    "*,          http://app, *",
    "*,          ,           *"
  })
  void anyFlags_requestArrives_onlyListedOriginsGetCorsHeaders(
      @Nullable String cors, @Nullable String origin, @Nullable String allowedOrigin) {
    assertThat(policy(cors, null).corsHeaders(request("localhost", origin)))
        .filteredOn(header -> header.name().equals("access-control-allow-origin"))
        .extracting(Header::value)
        .isEqualTo(listOf(allowedOrigin));
  }

  private static OriginPolicy policy(@Nullable String cors, @Nullable String whitelist) {
    return new OriginPolicy(
        new HttpAccess(listOf(cors), listOf(whitelist), List.of("n1.example"), true));
  }

  private static List<String> listOf(@Nullable String value) {
    return value == null ? List.of() : List.of(value);
  }

  private static RequestHead request(@Nullable String host, @Nullable String origin) {
    TreeMap<String, String> headers = new TreeMap<>();
    listOf(host).forEach(value -> headers.put("host", value));
    listOf(origin).forEach(value -> headers.put("origin", value));
    return new RequestHead("POST", new RequestTarget("/v3/kv/put", ""), headers);
  }
}
