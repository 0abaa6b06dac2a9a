package io.kvorum.admin;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.AdminGrpc.AdminBlockingStub;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RevisionTime;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ShowResponse;
import io.kvorum.proto.admin.ValueOptions;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.server.ApiProtocol;
import io.kvorum.server.RunningMember;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests `Revisions`, `Show`, `List`, and `Search` on a real member, over gRPC and JSON.
class BrowseIT {
  private static RunningMember member;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    member = new RunningMember(directory, builder -> builder.features(List.of(new AdminFeature())));
    put("/app/mode", "blue"); // revision 2
    put("/app/mode", "green");
    put("/app/db/host", "postgres");
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  private static void put(String key, String value) {
    var _ =
        KVGrpc.newBlockingStub(member.channel())
            .put(
                PutRequest.newBuilder()
                    .setKey(copyFromUtf8(key))
                    .setValue(copyFromUtf8(value))
                    .build());
  }

  private static AdminBlockingStub admin(ApiProtocol protocol) {
    return AdminGrpc.newBlockingStub(member.channel(protocol));
  }

  private static RevisionSelector revision(long revision) {
    return RevisionSelector.newBuilder().setRevision(revision).build();
  }

  @ParameterizedTest
  @EnumSource
  void selectors_resolved_yieldRevisionsWithTimes(ApiProtocol protocol) {
    RevisionsResponse response =
        admin(protocol)
            .revisions(
                RevisionsRequest.newBuilder()
                    .addSelectors(revision(2))
                    .addSelectors(RevisionSelector.newBuilder().setAgeMillis(0))
                    .addSelectors(RevisionSelector.getDefaultInstance())
                    .build());

    assertThat(response.getOldest()).isEqualTo(RevisionTime.newBuilder().setRevision(1).build());
    assertThat(response.getRevisionsList())
        .extracting(RevisionTime::getRevision)
        .containsExactly(2L, 4L, 4L);
    assertThat(response.getRevisions(0).getTimeMillis())
        .isBetween(1L, response.getCurrent().getTimeMillis());
  }

  @ParameterizedTest
  @EnumSource
  void key_shownAtRevision_hasThatVersion(ApiProtocol protocol) {
    ShowRequest.Builder request =
        ShowRequest.newBuilder()
            .setKey(copyFromUtf8("/app/mode"))
            .setValues(ValueOptions.newBuilder().setMaxBytes(1 << 20));

    ShowResponse current = admin(protocol).show(request.build());
    ShowResponse earlier = admin(protocol).show(request.setAt(revision(2)).build());
    ShowResponse absent = admin(protocol).show(request.setAt(revision(1)).build());

    assertThat(current.getRevision()).isEqualTo(4);
    assertThat(current.getVersion().getValue().getContent().toStringUtf8()).isEqualTo("green");
    assertThat(current.getModified().getRevision()).isEqualTo(3);
    assertThat(current.getModified().getCause()).isEqualTo(RevisionInfo.Cause.REQUEST);
    assertThat(earlier.getVersion().getValue().getContent().toStringUtf8()).isEqualTo("blue");
    assertThat(absent.hasVersion()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void wholeStore_listed_reportsWhatCountsAgainstTheQuota(ApiProtocol protocol) {
    ListResponse response = admin(protocol).list(ListRequest.getDefaultInstance()).next();

    assertThat(response.getTotal().getBytes()).isEqualTo(34);
    assertThat(response.getStore().getQuotaBytes()).isEqualTo(2L << 30);
    assertThat(response.getStore().getHistoryBytes()).isEqualTo(48 + "/app/modeblue".length());
    assertThat(response.getStore().getLiveBytes()).isEqualTo(2 * 48 + 34);
  }

  @Test
  void listAndSearch_postedAsJson_streamTheirResponses() throws Exception {
    assertThat(member.post("/kvorum/v1/list", "{\"prefix\": \"L2FwcC8=\"}").body())
        .startsWith("{\"result\":")
        .contains("{\"key\":\"L2FwcC9kYi8=\",\"directory\":true,\"usage\":{\"keys\":\"1\"");
    assertThat(
            member
                .post("/kvorum/v1/search", "{\"pattern\": \"gres\", \"scope\": \"VALUES_ONLY\"}")
                .body())
        .contains("\"excerpt\":{\"before\":\"post\",\"match\":\"gres\"}");
  }

  @Test
  void invalidRequests_sent_areRejected() {
    AdminBlockingStub admin = admin(ApiProtocol.GRPC);
    SearchRequest search = SearchRequest.newBuilder().setPattern("(").build();
    RevisionsRequest revisions =
        RevisionsRequest.newBuilder()
            .addAllSelectors(Collections.nCopies(257, revision(1)))
            .build();
    List<Runnable> calls =
        List.of(
            () -> admin.revisions(revisions),
            () -> admin.show(ShowRequest.getDefaultInstance()),
            () -> admin.list(ListRequest.newBuilder().setLimit(-1).build()).next(),
            () ->
                admin
                    .list(ListRequest.newBuilder().setSeparator(copyFromUtf8("::")).build())
                    .next(),
            () -> admin.search(search.toBuilder().setLimit(-1).build()).next(),
            () -> admin.search(search.toBuilder().setScopeValue(9).build()).next(),
            () -> admin.search(search.toBuilder().setRegex(true).build()).next());

    assertThat(calls)
        .extracting(call -> Calls.failureOf(call).getCode())
        .containsOnly(Status.Code.INVALID_ARGUMENT);
    assertThat(
            Calls.failureOf(() ->
                    admin.revisions(
                        RevisionsRequest.newBuilder().addSelectors(revision(5)).build()))
                .getCode())
        .isEqualTo(Status.Code.OUT_OF_RANGE);
  }
}
