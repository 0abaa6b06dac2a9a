package io.kvorum.server.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.lease.Lease;
import io.kvorum.lease.LeaseGeneration;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.Leases;
import io.kvorum.proto.command.LogCommand;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.server.command.CommandCodec;
import io.kvorum.server.read.Foresight;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests what is known about the entries after a large delete. The delete is at index 20 and
/// creates revision 101.
class CommittedAheadTest {
  private static final LeaseId LEASE_7 = new LeaseId(7);
  private static final LeaseId LEASE_8 = new LeaseId(8);
  private static final Entry LARGE =
      entry(20, LogCommand.newBuilder().setDeleteRange(DeleteRangeRequest.getDefaultInstance()));

  private final Leases leases = new Leases();
  private final CommittedAhead ahead = new CommittedAhead(leases);
  private final RevisionForecast forecast = new RevisionForecast(LARGE, 100, false, ahead);

  CommittedAheadTest() {
    leases.grant(Lease.granted(LEASE_7, 60, new LeaseGeneration(1)));
    leases.grant(Lease.granted(LEASE_8, 60, new LeaseGeneration(2)));
  }

  @Test
  void putsBehind_countAsRevisions() {
    look(List.of(LARGE, put(21, 0), put(22, 7)));
    look(List.of(put(22, 7), put(23, 0)));

    assertThat(forecast.foresight()).isEqualTo(new Foresight(23, 23, 104));
  }

  /// Another member may already have told a client that the history is compacted.
  @Test
  void compactionBehind_endsWhatIsKnownOfThePast() {
    LogCommand.Builder compaction =
        LogCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(50));

    look(List.of(put(21, 0), entry(22, compaction), put(23, 0)));

    assertThat(forecast.foresight()).isEqualTo(new Foresight(23, 21, 102));
  }

  /// Whether a transaction creates a revision depends on its guards.
  @Test
  void transactionBehind_endsWhatIsKnownOfThePast() {
    LogCommand.Builder txn = LogCommand.newBuilder().setTxn(TxnRequest.getDefaultInstance());

    look(List.of(entry(21, txn), put(22, 0)));

    assertThat(forecast.foresight()).isEqualTo(new Foresight(22, 20, 101));
  }

  @Test
  void revokeBehind_leavesOtherLeasesAlive() {
    LogCommand.Builder revoke =
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));

    look(List.of(entry(21, revoke)));

    assertThat(ahead.staysAlive(LEASE_7)).isFalse();
    assertThat(ahead.staysAlive(LEASE_8)).isTrue();
    assertThat(ahead.staysAlive(new LeaseId(9))).isFalse();
  }

  /// A revoke may be denied, or the lease granted again.
  @Test
  void revokesBehind_lastOnePublished_leaseCountsAsAliveAgain() {
    LogCommand.Builder revoke =
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));
    look(List.of(entry(21, revoke), entry(22, revoke)));

    ahead.advanceTo(21);
    assertThat(ahead.staysAlive(LEASE_7)).isFalse();

    ahead.advanceTo(22);
    assertThat(ahead.staysAlive(LEASE_7)).isTrue();
  }

  private void look(List<Entry> entries) {
    ahead.look(entries);
    forecast.look(entries);
  }

  private static Entry put(long index, long lease) {
    return entry(index, LogCommand.newBuilder().setPut(PutRequest.newBuilder().setLease(lease)));
  }

  private static Entry entry(long index, LogCommand.Builder command) {
    ByteString payload = command.setVersion(CommandCodec.VERSION).build().toByteString();
    return new Entry(new EntryId(3, index), EntryKind.NORMAL, payload);
  }
}
