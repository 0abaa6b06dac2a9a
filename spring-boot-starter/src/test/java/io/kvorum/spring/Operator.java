package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.regex.Pattern;

/// Makes the calls of `kvorum ctl member` as `root`, through a member's JSON gateway.
record Operator(int port, String password) {
  /// Returns the ID of the new learner.
  String addLearner(int peerPort) {
    return field(
        "ID",
        member("add", "{'peerURLs':['http://127.0.0.1:%d'],'isLearner':true}".formatted(peerPort)));
  }

  void promote(String id) {
    member("promote", "{'ID':'%s'}".formatted(id));
  }

  void remove(String id) {
    member("remove", "{'ID':'%s'}".formatted(id));
  }

  void assertVoters(int count) {
    String members = member("list", "{'linearizable':true}");
    assertThat(members).doesNotContain("isLearner");
    assertThat(Pattern.compile("peerURLs").matcher(members).results()).hasSize(count);
  }

  private String member(String verb, String body) {
    String login =
        call("auth/authenticate", "{'name':'root','password':'%s'}".formatted(password), "");
    return call("cluster/member/" + verb, body, field("token", login));
  }

  /// Waits until the cluster accepts the call. It rejects a change for as long as it is unsafe.
  private String call(String path, String body, String token) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v3/" + path))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Authorization", token)
            .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      return await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> http.send(request, HttpResponse.BodyHandlers.ofString()).body(),
              response -> response.contains("cluster_id"));
    }
  }

  private static String field(String name, String json) {
    return Pattern.compile('"' + name + "\":\\s*\"(.*?)\"")
        .matcher(json)
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }
}
