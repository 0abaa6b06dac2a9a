package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.ClusterGrpc.ClusterBlockingStub;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberPromoteRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// When a request is invalid in several ways, Kvorum must return the same error as etcd. Random
/// scripts rarely combine two errors, so this test tries every pair.
@Tag("full")
class ErrorPrecedenceIT {
  private static final long LEASE = 7;
  private static final long UNKNOWN_LEASE = 99;
  private static final long UNKNOWN_MEMBER = 99;
  private static final int UNKNOWN_ENUM_NUMBER = 9;
  private static final long FUTURE_REVISION = 1_000_000;
  private static final long COMPACTED_REVISION = 2;
  private static final ByteString PRESENT = ByteString.copyFromUtf8("present");
  private static final ByteString MISSING = ByteString.copyFromUtf8("missing");
  private static final ByteString VALUE = ByteString.copyFromUtf8("v");
  private static final boolean[] BOOLEANS = {false, true};

  @BeforeEach
  void requireEtcd() {
    OptionalProgram.ETCD.require();
  }

  @Test
  void kvAndLeaseRequests_withSeveralErrors_returnSameErrorAsEtcd() throws Exception {
    try (ServerPair pair = ServerPair.start()) {
      LockStep servers = new LockStep(pair, "requests with several faults");
      servers.exchange(new Command.LeaseGrant(grant(LEASE, 1_000)));
      for (int i = 0; i < 3; i++) {
        servers.exchange(new Command.Put(put(PRESENT).build()));
      }
      servers.exchange(
          new Command.Compact(
              CompactionRequest.newBuilder().setRevision(COMPACTED_REVISION + 1).build()));

      for (PutRequest put : puts()) {
        servers.exchange(new Command.Put(put));
        servers.exchange(
            new Command.DeleteRange(DeleteRangeRequest.newBuilder().setKey(MISSING).build()));
      }
      for (RangeRequest range : ranges()) {
        servers.exchange(new Command.Range(range));
        servers.exchange(new Command.RangeStream(range));
      }
      for (TxnRequest txn : transactions()) {
        servers.exchange(new Command.Txn(txn));
      }
      for (long revision : new long[] {-1, 0, COMPACTED_REVISION, FUTURE_REVISION}) {
        servers.exchange(
            new Command.Compact(CompactionRequest.newBuilder().setRevision(revision).build()));
      }
      for (long id : new long[] {LEASE, UNKNOWN_LEASE}) {
        servers.exchange(new Command.LeaseGrant(grant(id, Long.MAX_VALUE)));
        servers.exchange(
            new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
        servers.exchange(
            new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
      }

      assertThat(servers.outcomeCounts().of("Txn: etcdserver: requested lease not found"))
          .isPositive();
      assertThat(servers.outcomeCounts().of("Txn: etcdserver: duplicate key given in txn request"))
          .isPositive();
    }
  }

  @Test
  void everyRpc_withAnyCredentialsAndAlarm_returnsSameErrorAsEtcd() throws Exception {
    try (ServerPair pair = ServerPair.startForAuth("simple")) {
      Outcomes expected = new CredentialsMatrix(pair.reference().channel()).run();
      putDenialsBeforeAlarms(expected);

      new CredentialsMatrix(pair.subject().channel()).run().assertSameAs(expected);
    }
  }

  /// Unlike etcd, Kvorum denies a write before it looks at an alarm (reference/etcd.md). It must
  /// then return what etcd does without the alarm.
  private static void putDenialsBeforeAlarms(Outcomes etcd) {
    etcd.replaceAll((input, outcome) -> {
      String withoutAlarm = etcd.get(input.replaceFirst("^(NOSPACE|CORRUPT) ", "NONE "));
      boolean isBlocked = outcome.matches(".*(database space exceeded|corrupt cluster)");
      boolean isDenied = withoutAlarm.matches(".*(permission denied|user name is empty)");
      return isBlocked && isDenied ? withoutAlarm : outcome;
    });
  }

  private static LeaseGrantRequest grant(long id, long seconds) {
    return LeaseGrantRequest.newBuilder().setID(id).setTTL(seconds).build();
  }

  private static PutRequest.Builder put(ByteString key) {
    return PutRequest.newBuilder().setKey(key);
  }

  private static List<PutRequest> puts() {
    List<PutRequest> puts = new ArrayList<>();
    for (ByteString key : List.of(ByteString.EMPTY, MISSING, PRESENT)) {
      for (ByteString value : List.of(ByteString.EMPTY, VALUE)) {
        for (long lease : new long[] {0, LEASE, UNKNOWN_LEASE}) {
          for (boolean ignoreValue : BOOLEANS) {
            for (boolean ignoreLease : BOOLEANS) {
              puts.add(
                  put(key)
                      .setValue(value)
                      .setLease(lease)
                      .setIgnoreValue(ignoreValue)
                      .setIgnoreLease(ignoreLease)
                      .build());
            }
          }
        }
      }
    }
    return puts;
  }

  private static List<RangeRequest> ranges() {
    List<RangeRequest> ranges = new ArrayList<>();
    for (ByteString key : List.of(ByteString.EMPTY, PRESENT)) {
      for (int order : new int[] {0, 2, UNKNOWN_ENUM_NUMBER}) {
        for (int target : new int[] {0, 1, UNKNOWN_ENUM_NUMBER}) {
          for (long revision : new long[] {-1, 0, COMPACTED_REVISION, FUTURE_REVISION}) {
            for (long filter : new long[] {0, 1}) {
              ranges.add(
                  RangeRequest.newBuilder()
                      .setKey(key)
                      .setSortOrderValue(order)
                      .setSortTargetValue(target)
                      .setRevision(revision)
                      .setMinModRevision(filter)
                      .build());
            }
          }
        }
      }
    }
    return ranges;
  }

  /// Pairs every operation that can be rejected with every other: in one branch, with the first in
  /// a nested transaction, and in opposite branches.
  private static List<TxnRequest> transactions() {
    List<RequestOp> operations = operations();
    List<TxnRequest> transactions = new ArrayList<>();
    for (RequestOp one : operations) {
      for (RequestOp other : operations) {
        TxnRequest nested = TxnRequest.newBuilder().addSuccess(one).build();
        transactions.add(TxnRequest.newBuilder().addSuccess(one).addSuccess(other).build());
        transactions.add(
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(nested))
                .addSuccess(other)
                .build());
        transactions.add(TxnRequest.newBuilder().addSuccess(one).addFailure(other).build());
      }
      transactions.add(
          TxnRequest.newBuilder().addCompare(Compare.getDefaultInstance()).addSuccess(one).build());
      TxnRequest.Builder tooMany = TxnRequest.newBuilder();
      for (int i = 0; i < 129; i++) {
        tooMany.addFailure(one);
      }
      transactions.add(tooMany.build());
    }
    return transactions;
  }

  private static List<RequestOp> operations() {
    List<RequestOp> operations = new ArrayList<>();
    operations.add(RequestOp.getDefaultInstance());
    for (PutRequest.Builder put :
        List.of(
            put(PRESENT),
            put(ByteString.EMPTY),
            put(PRESENT).setIgnoreValue(true).setValue(VALUE),
            put(PRESENT).setIgnoreLease(true).setLease(LEASE),
            put(PRESENT).setLease(UNKNOWN_LEASE),
            put(MISSING).setIgnoreValue(true),
            put(MISSING).setIgnoreValue(true).setLease(UNKNOWN_LEASE))) {
      operations.add(RequestOp.newBuilder().setRequestPut(put).build());
    }
    for (ByteString key : List.of(ByteString.EMPTY, MISSING)) {
      operations.add(
          RequestOp.newBuilder()
              .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
              .build());
    }
    for (RangeRequest.Builder range :
        List.of(
            RangeRequest.newBuilder(),
            RangeRequest.newBuilder().setKey(PRESENT).setSortOrderValue(UNKNOWN_ENUM_NUMBER),
            RangeRequest.newBuilder().setKey(PRESENT).setRevision(-1),
            RangeRequest.newBuilder().setKey(PRESENT).setRevision(COMPACTED_REVISION),
            RangeRequest.newBuilder().setKey(PRESENT).setRevision(FUTURE_REVISION))) {
      operations.add(RequestOp.newBuilder().setRequestRange(range).build());
    }
    return operations;
  }

  @Test
  void clusterAndMaintenanceRequests_rejected_returnSameErrorAsEtcd() throws Exception {
    try (ServerPair pair = ServerPair.start()) {
      List<String> expected = rejections(pair.reference().channel());
      List<String> actual = rejections(pair.subject().channel());

      assertThat(actual).isEqualTo(expected);
    }
  }

  /// Sends the requests to one server and returns the outcomes. Leaves behind a learner that never
  /// starts.
  private static List<String> rejections(ManagedChannel channel) {
    ClusterBlockingStub cluster = ClusterGrpc.newBlockingStub(channel);
    MaintenanceGrpc.MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(channel);
    Member self = cluster.memberList(MemberListRequest.getDefaultInstance()).getMembers(0);
    List<String> outcomes = new ArrayList<>();
    for (String url :
        List.of("", "h:1", "ftp://h:1", "http://h", "http://h:1/path", self.getPeerURLs(0))) {
      for (boolean learner : BOOLEANS) {
        outcomes.add("add " + url.replace(self.getPeerURLs(0), "own: "));
        outcomes.add(outcome(cluster::memberAdd, addRequest(learner, url)));
      }
    }
    outcomes.add(outcome(cluster::memberAdd, addRequest(false)));
    outcomes.add(outcome(cluster::memberAdd, addRequest(true, "http://127.0.0.1:1")));
    outcomes.add(outcome(cluster::memberAdd, addRequest(true, "http://127.0.0.1:2")));
    long learner =
        cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersList().stream()
            .filter(Member::getIsLearner)
            .findFirst()
            .orElseThrow()
            .getID();
    for (long id : new long[] {UNKNOWN_MEMBER, self.getID(), learner}) {
      outcomes.add(
          outcome(cluster::memberPromote, MemberPromoteRequest.newBuilder().setID(id).build()));
      outcomes.add(
          outcome(maintenance::moveLeader, MoveLeaderRequest.newBuilder().setTargetID(id).build()));
    }
    for (long id : new long[] {UNKNOWN_MEMBER, learner}) {
      outcomes.add(
          outcome(
              cluster::memberUpdate,
              MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(self.getPeerURLs(0)).build()));
    }
    for (long id : new long[] {UNKNOWN_MEMBER, self.getID(), learner, learner}) {
      outcomes.add(
          outcome(cluster::memberRemove, MemberRemoveRequest.newBuilder().setID(id).build()));
    }
    outcomes.add(
        outcome(
            maintenance::hashKV, HashKVRequest.newBuilder().setRevision(FUTURE_REVISION).build()));
    return outcomes;
  }

  private static MemberAddRequest addRequest(boolean learner, String... urls) {
    return MemberAddRequest.newBuilder()
        .setIsLearner(learner)
        .addAllPeerURLs(List.of(urls))
        .build();
  }

  private static <ReqT extends Message> String outcome(
      Function<ReqT, ? extends Message> call, ReqT request) {
    try {
      return call.apply(request).getDescriptorForType().getName();
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() + ": " + e.getStatus().getDescription();
    }
  }
}
