package io.kvorum.admin.inspect;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.admin.AdminFeature;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.Excerpt;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.SearchMatch;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.SearchRequest.Scope;
import io.kvorum.proto.admin.SearchResponse;
import io.kvorum.replica.auth.AuthRecords;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SearchIT {
  private ApiServerFixture fixture;
  private String user = "root";

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    fixture =
        ApiServerFixture.serving(
            directory.resolve("db"), new AdminFeature().rpcs(), InspectorService::new);
    fixture.apply(
        new AuthRecords()
                .withRole("parts", allow(READ, "a", ""), allow(READ, "c", "d"))
                .withUser("alice", "parts")
            ::store);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  private static SearchRequest.Builder request(String pattern) {
    return SearchRequest.newBuilder().setPattern(pattern);
  }

  private List<SearchResponse> search(SearchRequest.Builder request) {
    List<SearchResponse> responses = new ArrayList<>();
    fixture
        .as(user, AdminGrpc.newBlockingStub(fixture.channel()))
        .search(request.build())
        .forEachRemaining(responses::add);
    return responses;
  }

  private List<SearchMatch> matches(SearchRequest.Builder request) {
    return search(request).stream().flatMap(each -> each.getMatchesList().stream()).toList();
  }

  private List<String> keys(SearchRequest.Builder request) {
    return matches(request).stream().map(match -> match.getKey().toStringUtf8()).toList();
  }

  private List<String> putMany() {
    List<String> keys = IntStream.range(0, 3_000).mapToObj("k%04d"::formatted).toList();
    fixture.write(txn -> keys.forEach(key -> txn.put(copyFromUtf8(key), copyFromUtf8("old"), 0)));
    return keys;
  }

  @Test
  void scopeAndPrefix_searched_selectWhereToLook() {
    fixture.put("a/db", "x");
    fixture.put("b/url", "first\nhost=db.local\nlast");
    fixture.put("c", "nothing");

    assertThat(matches(request("db")))
        .containsExactly(
            SearchMatch.newBuilder()
                .setKey(copyFromUtf8("a/db"))
                .setModRevision(2)
                .setKeyMatches(true)
                .build(),
            SearchMatch.newBuilder()
                .setKey(copyFromUtf8("b/url"))
                .setModRevision(3)
                .setExcerpt(
                    Excerpt.newBuilder().setBefore("host=").setMatch("db").setAfter(".local"))
                .build());
    assertThat(keys(request("db").setScope(Scope.KEYS_ONLY))).containsExactly("a/db");
    assertThat(keys(request("db").setScope(Scope.VALUES_ONLY))).containsExactly("b/url");
    assertThat(keys(request("db").setPrefix(copyFromUtf8("b/")))).containsExactly("b/url");
  }

  @Test
  void partialPermissions_searched_matchOnlyReadableKeys() {
    List.of("a", "a1", "b", "c", "c1", "d").forEach(key -> fixture.put(key, "x"));
    user = "alice";

    assertThat(keys(request("x"))).containsExactly("a", "c", "c1");
    assertThat(search(request("x").setLimit(3)).getLast().getMore()).isFalse();
    assertThat(search(request("x").setLimit(2)).getLast().getMore()).isTrue();
    assertThat(keys(request("x").setLimit(2))).containsExactly("a", "c");
  }

  @Test
  void secrets_searched_matchTheirDataOnlyIfRevealed() {
    fixture.put("damaged", KubernetesValues.secret().substring(0, 370));
    fixture.put("json", KubernetesValues.SECRET_JSON);
    fixture.put("proto", KubernetesValues.secret());

    assertThat(keys(request("hunter2"))).isEmpty();
    assertThat(keys(request("name: db"))).containsExactly("proto");
    assertThat(matches(request("password")).toString()).contains("masked").doesNotContain("hunter");
    assertThat(keys(request("hunter2").setRevealSecrets(true)))
        .containsExactly("damaged", "json", "proto");
  }

  @Test
  void keys_changedDuringOrBeforeTheSearch_areReadAtItsRevision() {
    List<String> keys = putMany();

    List<String> found =
        fixture.interleave(
            () -> keys(request("old")),
            () -> {
              fixture.write(txn -> txn.deleteRange(KeyRange.prefix(copyFromUtf8("k2"))));
              fixture.put("k1999", "new");
              fixture.put("l", "old");
            });

    assertThat(found).isEqualTo(keys);
    assertThat(keys(request("old").setAt(RevisionSelector.newBuilder().setRevision(2))))
        .isEqualTo(keys);
    assertThat(keys(request("old"))).hasSize(2_000).endsWith("k1998", "l");
  }

  @Test
  void revision_compactedDuringTheSearch_failsWithTheAvailableRange() {
    var _ = putMany();

    Status failure =
        fixture.interleave(
            () -> Calls.failureOf(() -> search(request("old"))),
            () -> fixture.compact(fixture.put("l", "new")));

    assertThat(failure.getCode()).isEqualTo(Status.Code.OUT_OF_RANGE);
    assertThat(failure.getDescription())
        .startsWith("kvorum: revision 2 has been compacted; the history reaches from revision 3");
  }

  /// The compaction could have purged deleted keys that match.
  @Test
  void noKeysRemain_revisionIsCompactedDuringTheSearch_fails() {
    fixture.put("a", "old");
    user = "alice";

    Status failure =
        fixture.interleave(
            () -> Calls.failureOf(() -> search(request("old"))),
            () -> fixture.compact(fixture.put("l", "new")));

    assertThat(failure.getCode()).isEqualTo(Status.Code.OUT_OF_RANGE);
  }
}
