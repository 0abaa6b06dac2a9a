package io.kvorum.admin.inspect;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.admin.AdminFeature;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.LeaseInfo;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.LeasesResponse;
import io.kvorum.proto.admin.LockQueue;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.replica.auth.AuthRecords;
import io.kvorum.server.pipeline.ApiServerFixture;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `Leases` and `Locks`.
class LeaseScanIT {
  private ApiServerFixture fixture;
  private String user = "root";

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    fixture =
        ApiServerFixture.serving(
            directory.resolve("db"), new AdminFeature().rpcs(), InspectorService::new);
    fixture.apply(
        new AuthRecords().withRole("app", allow(READ, "app/", "app0")).withUser("alice", "app")
            ::store);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  private AdminGrpc.AdminBlockingStub admin() {
    return fixture.as(user, AdminGrpc.newBlockingStub(fixture.channel()));
  }

  private static LeasesRequest.Builder request() {
    return LeasesRequest.newBuilder().setKeyLimit(2);
  }

  private List<LeasesResponse> responses(LeasesRequest.Builder request) {
    List<LeasesResponse> responses = new ArrayList<>();
    admin().leases(request.build()).forEachRemaining(responses::add);
    return responses;
  }

  private List<LeaseInfo> leases(LeasesRequest.Builder request) {
    return responses(request).stream().flatMap(each -> each.getLeasesList().stream()).toList();
  }

  /// Describes each lease as `id: count [keys]`, with a plus sign if it has other keys.
  private List<String> describe(LeasesRequest.Builder request) {
    return leases(request).stream()
        .map(lease ->
            "%d: %d%s %s"
                .formatted(
                    lease.getId(),
                    lease.getKeyCount(),
                    lease.getHasOtherKeys() ? "+" : "",
                    lease.getKeysList().stream().map(ByteString::toStringUtf8).toList()))
        .toList();
  }

  private List<String> locks(LocksRequest.Builder request) {
    return admin().locks(request.build()).getLocksList().stream()
        .map(lock -> lock.getPrefix().toStringUtf8() + " " + lock.getContenders())
        .toList();
  }

  private LockQueue queue(String prefix, int keyLimit) {
    LocksRequest.Builder request = LocksRequest.newBuilder().setQueue(copyFromUtf8(prefix));
    return admin().locks(request.setKeyLimit(keyLimit).build()).getQueue();
  }

  private List<String> entries(String prefix) {
    return queue(prefix, 0).getEntriesList().stream()
        .map(entry -> entry.getKey().toStringUtf8() + " " + entry.getState())
        .toList();
  }

  private void put(String key, String value, long lease) {
    fixture.write(txn -> txn.put(copyFromUtf8(key), copyFromUtf8(value), lease));
  }

  private static String[] manyKeys() {
    return IntStream.range(0, 10_000).mapToObj("k%04d"::formatted).toArray(String[]::new);
  }

  @Test
  void leases_listedInPages_comeInUnsignedOrder() {
    fixture.lease(-1, "z");
    fixture.lease(7, "c", "a", "b");
    fixture.lease(Long.MAX_VALUE);

    assertThat(describe(request().setLimit(2)))
        .containsExactly("7: 3 [a, b]", Long.MAX_VALUE + ": 0 []");
    assertThat(responses(request().setLimit(2)).getLast().getNextId()).isEqualTo(-1);
    assertThat(describe(request().setStartId(-1))).containsExactly("-1: 1 [z]");
    assertThat(responses(request().setLimit(3)).getLast().getNextId()).isZero();
  }

  @Test
  void oneLease_requested_isReturnedOnlyIfItExists() {
    fixture.lease(7, "a");
    fixture.lease(9, "b");

    assertThat(describe(request().setId(7))).containsExactly("7: 1 [a]");
    assertThat(describe(request().setId(8))).isEmpty();
    assertThat(describe(request().setId(9))).containsExactly("9: 1 [b]");
  }

  @Test
  void partialPermissionsOrAPrefix_listed_coverOnlyThoseKeys() {
    fixture.lease(1, "app/a", "secret");
    fixture.lease(2, "other");
    fixture.lease(3);

    assertThat(describe(request().setPrefix(copyFromUtf8("o")))).containsExactly("2: 1 [other]");
    user = "alice";
    assertThat(describe(request())).containsExactly("1: 1+ [app/a]");
    assertThat(responses(request().setLimit(1)).getLast().getNextId()).isZero();
    assertThat(describe(request().setId(2))).containsExactly("2: 0+ []");
  }

  @Test
  void moreRowsThanOneStepReads_listed_areEachCountedOnce() {
    List<Long> ids = LongStream.rangeClosed(1, 5_000).boxed().toList();
    fixture.apply(batch -> ids.forEach(id -> batch.putLease(new LeaseRecord(id, 45, 0, 1))));
    fixture.lease(6_000, manyKeys());

    List<LeaseInfo> leases = leases(request().setKeyLimit(Integer.MAX_VALUE));

    assertThat(leases.subList(0, 5_000)).extracting(LeaseInfo::getId).isEqualTo(ids);
    assertThat(leases.getFirst().getGrantedTtlSeconds()).isEqualTo(45);
    assertThat(leases).hasSize(5_001);
    assertThat(leases.getLast().getKeyCount()).isEqualTo(10_000);
    assertThat(leases.getLast().getKeysCount()).isBetween(1_000, 2_000);
  }

  @Test
  void lease_revokedWhileItsKeysAreCounted_doesNotAffectTheNext() {
    fixture.lease(1, manyKeys());
    fixture.lease(2, "a", "z");

    List<String> leases =
        fixture.interleave(
            () -> describe(request()),
            () -> {
              fixture.write(txn -> txn.deleteAttachedKeys(1));
              fixture.apply(batch -> batch.removeLease(1));
            });

    assertThat(leases.getLast()).isEqualTo("2: 2 [a, z]");
  }

  @Test
  void keysThatEndWithTheirLease_listedAsLocks_areGroupedByName() {
    fixture.lease(0x1a, "app/jobs/1a", "leader/1a", "app/jobs/2b-", "x1a", "foreign/2b");
    fixture.lease(0x2b, "app/jobs/2b");
    fixture.lease(-0x3c, "app/jobs/-3c");

    assertThat(locks(LocksRequest.newBuilder())).containsExactly("app/jobs/ 3", "leader/ 1");
    user = "alice";
    assertThat(locks(LocksRequest.newBuilder())).containsExactly("app/jobs/ 3");
  }

  @Test
  void dataUnderALock_described_castsDoubtOnlyIfItIsOlderThanTheHolder() {
    fixture.put("a/config", "x");
    fixture.lease(1, "a/1", "b/1");
    fixture.lease(2, "a/2", "b/nested/2");

    assertThat(entries("a/"))
        .containsExactly("a/config OTHER", "a/1 HOLDER_OR_BLOCKED", "a/2 WAITING");
    assertThat(entries("b/")).containsExactly("b/1 HOLDER");
  }

  @Test
  void candidatesWithTheSameNumber_leaderUpdatesItsValue_areAnElection() {
    fixture.lease(1);
    put("e/1", "8080", 1);
    put("e/1-1", "8080", 1);
    assertThat(entries("e/")).containsExactly("e/1 HOLDER", "e/1-1 HOLDER_IF_SEMAPHORE");

    put("e/1", "8080", 1);

    assertThat(entries("e/")).containsExactly("e/1 HOLDER", "e/1-1 WAITING");
  }

  @Test
  void waiterForADurablePermit_selectedByItsOwnPrefix_leadsToTheSemaphoreIfThatIsReadable() {
    fixture.apply(
        new AuthRecords().withRole("own", allow(READ, "s/b/", "s/b0")).withUser("bob", "own")
            ::store);
    fixture.lease(1);
    fixture.put("s/a/694d71ddacfda227", "1");
    put("s/b/1", "1", 1);
    LocksRequest.Builder request = LocksRequest.newBuilder().setPrefix(copyFromUtf8("s/b"));

    assertThat(locks(request)).containsExactly("s/ 1");
    assertThat(entries("s/b/")).containsExactly("s/a/694d71ddacfda227 HOLDER", "s/b/1 WAITING");
    user = "bob";
    assertThat(locks(request)).containsExactly("s/b/ 1");
    assertThat(entries("s/b/")).containsExactly("s/b/1 HOLDER_OR_WAITER");
    assertThatThrownBy(() -> entries("s/")).hasMessageContaining("permission denied");
    assertThatThrownBy(() -> locks(request.setPrefix(copyFromUtf8("t"))))
        .hasMessageContaining("permission denied");
  }

  @Test
  void moreContendersThanOneStepReads_described_areEachCountedOnce() {
    fixture.lease(9, "q/9");
    fixture.lease(
        1, IntStream.range(0, 5_000).mapToObj("q/1-%d"::formatted).toArray(String[]::new));

    LockQueue queue = queue("q/", 2);

    assertThat(queue.getEntries(0).getKey().toStringUtf8()).isEqualTo("q/9");
    assertThat(queue.getWaiters()).isEqualTo(5_000);
    assertThat(queue.getOmitted()).isEqualTo(4_999);
    assertThat(queue("q/", 0).getEntriesCount()).isBetween(1_000, 2_000);
    assertThat(locks(LocksRequest.newBuilder())).containsExactly("q/ 5001");
  }

  @Test
  void moreLocksThanTheLimit_listed_comeInPagesWithExactCounts() {
    fixture.lease(1, "c/1", "d/1");
    fixture.lease(2, "a/2", "b/2");
    fixture.lease(3, "b/3", "c/3", "d/3");
    LocksRequest.Builder request = LocksRequest.newBuilder().setLimit(2);

    assertThat(locks(request)).containsExactly("a/ 1", "b/ 2");
    request.setStart(admin().locks(request.build()).getNext());
    assertThat(locks(request)).containsExactly("c/ 2", "d/ 2");
    assertThat(admin().locks(request.build()).getNext()).isEmpty();
  }

  @Test
  void longLockNames_listed_areLimitedBySize() {
    String name = "n".repeat(200_000);
    fixture.lease(1, "a" + name + "/1", "b" + name + "/1", "c/1");

    LocksResponse response = admin().locks(LocksRequest.getDefaultInstance());

    assertThat(response.getLocksCount()).isOne();
    assertThat(response.getNext().byteAt(0)).isEqualTo((byte) 'b');
  }
}
