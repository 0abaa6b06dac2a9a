package io.kvorum.e2e.hostile;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.hostile.Testbed.Member;
import io.kvorum.e2e.hostile.Testbed.Options;
import io.kvorum.e2e.hostile.Testbed.User;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// No client can make a member run out of memory or starve other clients of memory.
@Tag("full")
class MemoryAttacksIT {
  private static final Options SMALL_MEMBER = Options.of(1, 512);
  private static final int HELM_CHART_MEMORY_MIB = 1_024;

  private static final PutRequest LARGE_PUT =
      PutRequest.newBuilder()
          .setKey(copyFromUtf8("good/large"))
          .setValue(Dataset.zeros(1 << 20))
          .build();

  /// This many MiB of keys or values exceed the heap of a small member.
  private static final int HEAP_OVERFLOW_MIB = 140;

  /// The default of `--max-key-bytes`.
  private static final int MAX_KEY_BYTES = 32 << 10;

  private static final RangeRequest NUMBERED_KEYS =
      RangeRequest.newBuilder()
          .setKey(copyFromUtf8("hostile/numbered/"))
          .setRangeEnd(copyFromUtf8("hostile/numbered0"))
          .build();

  @TempDir private Path directory;

  @Test
  void gzipBombs_withoutCredentials_areHarmlessAndCompressionStillWorks() throws Exception {
    try (Testbed testbed = Testbed.start(directory, SMALL_MEMBER)) {
      assertHarmless(testbed, User.ANONYMOUS, Attack.GZIP_BOMBS);

      try (Session session = testbed.connect(testbed.leader(), User.WELL_BEHAVED)) {
        PutRequest put = LARGE_PUT.toBuilder().setKey(copyFromUtf8("good/gzip")).build();
        session.kv().withCompression("gzip").put(put);
        RangeRequest get = RangeRequest.newBuilder().setKey(put.getKey()).build();
        assertThat(session.kv().withCompression("gzip").range(get).getKvs(0).getValue())
            .isEqualTo(put.getValue());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"UNCLOSED_REQUESTS", "IDLE_STREAMS"})
  void unfinishedCalls_withoutCredentials_areHarmless(Attack attack) throws Exception {
    try (Testbed testbed = Testbed.start(directory, SMALL_MEMBER)) {
      assertHarmless(testbed, User.ANONYMOUS, attack);
    }
  }

  @Test
  void incompleteMessages_sentToTheLeader_leaveMemoryForItsPeers() throws Exception {
    try (Testbed testbed = Testbed.start(directory, Options.of(3, HELM_CHART_MEMORY_MIB))) {
      assertHarmless(testbed, User.ANONYMOUS, Attack.INCOMPLETE_MESSAGES);
    }
  }

  @ParameterizedTest
  @CsvSource({"NO_ROLES, LEASE_KEYS", "PERMITTED, UNREAD_LEASE_KEYS"})
  void keysOfLargeLease_listedThousandsOfTimes_isHarmless(User user, Attack attack)
      throws Exception {
    try (Testbed testbed = Testbed.start(directory, SMALL_MEMBER, Dataset.LEASED_KEYS)) {
      assertHarmless(testbed, user, attack);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keysExceedingHeapSize_deletedInOneRequest_memberKeepsServing(boolean byRevoke)
      throws Exception {
    try (Testbed testbed = Testbed.start(directory, SMALL_MEMBER);
        Session session = testbed.connect(testbed.leader(), User.PERMITTED)) {
      long lease =
          session.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
      for (int i = 0; i < HEAP_OVERFLOW_MIB * (1 << 20) / MAX_KEY_BYTES; i++) {
        ByteString key = numberedKey(i).concat(LARGE_PUT.getValue()).substring(0, MAX_KEY_BYTES);
        session
            .kv()
            .put(PutRequest.newBuilder().setKey(key).setLease(byRevoke ? lease : 0).build());
      }

      try {
        if (byRevoke) {
          session.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
        } else {
          session
              .kv()
              .deleteRange(
                  DeleteRangeRequest.newBuilder()
                      .setKey(NUMBERED_KEYS.getKey())
                      .setRangeEnd(NUMBERED_KEYS.getRangeEnd())
                      .build());
        }
      } catch (StatusRuntimeException e) {
        // On a busy machine, applying the command takes longer than the request timeout.
        assertThat(e).hasMessageContaining("etcdserver: request timed out");
      }

      await()
          .atMost(Duration.ofMinutes(2))
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> session.kv().range(NUMBERED_KEYS).getCount() == 0);
    }
  }

  @Test
  void smallValuesReplacedByLargeOnes_readAtOldRevision_useLittleMemory() throws Exception {
    try (Testbed testbed = Testbed.start(directory, SMALL_MEMBER);
        Session session = testbed.connect(testbed.leader(), User.PERMITTED)) {
      long revision = 0;
      for (int i = 0; i < HEAP_OVERFLOW_MIB; i++) {
        PutRequest put =
            PutRequest.newBuilder().setKey(numberedKey(i)).setValue(copyFromUtf8("x")).build();
        revision = session.kv().put(put).getHeader().getRevision();
      }
      for (int i = 0; i < HEAP_OVERFLOW_MIB; i++) {
        session.kv().put(LARGE_PUT.toBuilder().setKey(numberedKey(i)).build());
      }

      RangeResponse old =
          session.kv().range(NUMBERED_KEYS.toBuilder().setRevision(revision).build());

      assertThat(old.getKvsList())
          .hasSize(HEAP_OVERFLOW_MIB)
          .allMatch(kv -> kv.getValue().size() == 1);
    }
  }

  private static ByteString numberedKey(int number) {
    return copyFromUtf8("hostile/numbered/" + (1_000 + number));
  }

  /// Attacks the leader. During and after the attack, an existing client and new clients with large
  /// requests must be served. No member may exit, and the term must not change.
  private static void assertHarmless(Testbed testbed, User user, Attack attack) throws Exception {
    Member leader = testbed.leader();
    List<Long> terms = testbed.terms();
    try (WellBehavedClient client =
        new WellBehavedClient(testbed, leader, Duration.ofSeconds(30)).start()) {
      try (Attacker attacker = testbed.attack(leader, user, attack)) {
        attacker.awaitDelivered();
        putLargeValueThroughEachMember(testbed);
        client.awaitRounds(5);
      }
      putLargeValueThroughEachMember(testbed);
      client.awaitRounds(2);
    }
    assertThat(testbed.terms()).isEqualTo(terms);
  }

  private static void putLargeValueThroughEachMember(Testbed testbed) {
    for (Member member : testbed.members()) {
      try (Session newClient = testbed.connect(member, User.WELL_BEHAVED)) {
        newClient.kv().put(LARGE_PUT);
      }
    }
  }
}
