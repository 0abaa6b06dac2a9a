package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.lease.GrantedLease;
import io.kvorum.lease.LeaseGeneration;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.LeaseRegistry;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommitLookaheadTest {
  private static final LeaseId LEASE_7 = new LeaseId(7);
  private static final LeaseId LEASE_8 = new LeaseId(8);

  private final LeaseRegistry leaseRegistry = new LeaseRegistry();
  private final CommitLookahead lookahead = new CommitLookahead(leaseRegistry);

  CommitLookaheadTest() {
    leaseRegistry.grant(GrantedLease.create(LEASE_7, 60, new LeaseGeneration(1)));
    leaseRegistry.grant(GrantedLease.create(LEASE_8, 60, new LeaseGeneration(2)));
  }

  @Test
  void overlappingBatches_scanned_indexIsTheLastEntry() {
    lookahead.scan(List.of(put(21, 0), put(22, 7)));
    lookahead.scan(List.of(put(22, 7), put(23, 0)));

    assertThat(lookahead.index()).isEqualTo(23);
    assertThat(lookahead.remainsValid(LEASE_7)).isTrue();
  }

  @Test
  void upcomingRevoke_leavesOtherLeasesAlive() {
    LogCommand.Builder revoke =
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));

    lookahead.scan(List.of(entry(21, revoke)));

    assertThat(lookahead.remainsValid(LEASE_7)).isFalse();
    assertThat(lookahead.remainsValid(LEASE_8)).isTrue();
    assertThat(lookahead.remainsValid(new LeaseId(9))).isFalse();
  }

  /// A revoke may be denied, or the lease granted again.
  @Test
  void upcomingRevokes_lastOnePublished_leaseCountsAsAliveAgain() {
    LogCommand.Builder revoke =
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));
    lookahead.scan(List.of(entry(21, revoke), entry(22, revoke)));

    lookahead.advanceTo(21);
    assertThat(lookahead.remainsValid(LEASE_7)).isFalse();

    lookahead.advanceTo(22);
    assertThat(lookahead.remainsValid(LEASE_7)).isTrue();
  }

  private static Entry put(long index, long lease) {
    return entry(index, LogCommand.newBuilder().setPut(PutRequest.newBuilder().setLease(lease)));
  }

  private static Entry entry(long index, LogCommand.Builder command) {
    ByteString payload = command.setVersion(CommandCodec.VERSION).build().toByteString();
    return new Entry(new EntryId(3, index), EntryKind.NORMAL, payload);
  }
}
