package io.kvorum.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.CheckpointFacts;
import io.kvorum.mvcc.KeyOrder;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.checkpoint.StoreCheckpoint;
import io.kvorum.mvcc.checkpoint.StoreCheckpoint.Version;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.kv.ApiRanges;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Writes the contents of a checkpoint as the buckets of a backup (spec/snapshot-file.md §3). Not
/// thread-safe.
final class BackupContent {
  private static final int REVISION_BYTES = 2 * Long.BYTES + 1;
  private static final ByteString REMOVED = ByteString.copyFromUtf8("removed");
  private static final long MILLIS_PER_SECOND = 1000;

  // Field numbers of leasepb.Lease.
  private static final int LEASE_ID = 1;
  private static final int LEASE_TTL = 2;
  private static final int LEASE_REMAINING_TTL = 3;
  private static final int MAX_LEASE_BYTES = 3 * (1 + 10);

  private final StoreCheckpoint checkpoint;
  private final CheckpointFacts facts;
  private final ClusterState cluster;
  private final AuthState auth;
  private final BoltWriter file;

  BackupContent(StoreCheckpoint checkpoint, BoltWriter file) {
    this.checkpoint = checkpoint;
    this.facts = checkpoint.facts();
    this.cluster = ClusterState.stored(facts::find);
    this.auth = AuthState.of(checkpoint.auth());
    this.file = file;
  }

  /// Returns the storage version, or an empty string if the cluster does not have one yet.
  String version() {
    return cluster.version().map(ClusterVersion::getClusterVersion).orElse("");
  }

  /// Writes all buckets. The output is deterministic for a given checkpoint.
  BoltWriter.Head write() throws IOException {
    for (Bucket bucket : Bucket.values()) {
      switch (bucket) {
        case KEY -> checkpoint.versions(this::putVersion);
        case LEASE -> checkpoint.leases(this::putLease);
        case ALARM, AUTH, AUTH_ROLES, AUTH_USERS, CLUSTER, MEMBERS, MEMBERS_REMOVED, META -> {
          for (Map.Entry<ByteString, ByteString> row : rows(bucket).entrySet()) {
            file.put(row.getKey(), row.getValue());
          }
        }
      }
      file.end(bucket);
    }
    return file.end();
  }

  private void putVersion(Version version) throws IOException {
    boolean isDelete = version.kind() == Change.Kind.DELETE;
    KeyValue pair = isDelete ? KeyValue.deleted(version.pair().key(), 0) : version.pair();
    file.put(key(version.revision(), isDelete), ApiRanges.pair(pair).toByteString());
  }

  private static ByteString key(Revision revision, boolean isDelete) {
    ByteBuffer key =
        ByteBuffer.allocate(isDelete ? REVISION_BYTES + 1 : REVISION_BYTES)
            .putLong(revision.main())
            .put((byte) '_')
            .putLong(revision.sub());
    if (isDelete) {
      key.put((byte) 't');
    }
    return UnsafeByteOperations.unsafeWrap(key.array());
  }

  private void putLease(LeaseRecord lease) throws IOException {
    ByteString.Output value = ByteString.newOutput(MAX_LEASE_BYTES);
    CodedOutputStream fields = CodedOutputStream.newInstance(value);
    fields.writeInt64(LEASE_ID, lease.id());
    fields.writeInt64(LEASE_TTL, lease.ttlSeconds());
    if (lease.remainingMillis() > 0) {
      fields.writeInt64(
          LEASE_REMAINING_TTL, Math.ceilDiv(lease.remainingMillis(), MILLIS_PER_SECOND));
    }
    fields.flush();
    file.put(number(lease.id()), value.toByteString());
  }

  /// Returns the rows of a small bucket.
  private SortedMap<ByteString, ByteString> rows(Bucket bucket) {
    SortedMap<ByteString, ByteString> rows = new TreeMap<>(KeyOrder.KEY_ORDER);
    switch (bucket) {
      case KEY, LEASE -> throw new IllegalArgumentException(bucket + " may be large");
      case ALARM -> {
        for (AlarmMember alarm : cluster.alarms().all()) {
          rows.put(alarm.toByteString(), ByteString.EMPTY);
        }
      }
      case AUTH -> {
        if (auth.isEnabled()) {
          rows.put(text("authEnabled"), ByteString.copyFrom(new byte[] {1}));
        }
        rows.put(text("authRevision"), number(auth.revision()));
      }
      case AUTH_ROLES ->
          auth.roles().forEach(role -> rows.put(role.getName(), role.toByteString()));
      case AUTH_USERS ->
          auth.users().forEach(user -> rows.put(user.getName(), user.toByteString()));
      case CLUSTER -> {
        if (!version().isEmpty()) {
          rows.put(text("clusterVersion"), text(version()));
        }
      }
      case MEMBERS -> {
        for (Member member : cluster.membership().getMembersList()) {
          rows.put(text(Long.toHexString(member.getId())), text(MemberListJson.write(member)));
        }
      }
      case MEMBERS_REMOVED -> {
        for (long id : cluster.membership().getRemovedList()) {
          rows.put(text(Long.toHexString(id)), REMOVED);
        }
      }
      case META -> putMeta(rows);
    }
    return rows;
  }

  private void putMeta(SortedMap<ByteString, ByteString> rows) {
    rows.put(text("consistent_index"), number(facts.appliedIndex()));
    rows.put(text("term"), number(facts.appliedTerm()));
    rows.put(text("confState"), text(configuration()));
    if (facts.compacted() >= 0) {
      ByteString compacted = key(new Revision(facts.compacted(), 0), false);
      rows.put(text("scheduledCompactRev"), compacted);
      rows.put(text("finishedCompactRev"), compacted);
    }
    if (!version().isEmpty()) {
      rows.put(text("storageVersion"), text(version()));
    }
  }

  /// Returns the voters and learners as Raft's `ConfState` in JSON.
  private String configuration() {
    String learners = ids(true);
    return "{\"voters\":[%s],%s\"auto_leave\":false}"
        .formatted(ids(false), learners.isEmpty() ? "" : "\"learners\":[%s],".formatted(learners));
  }

  private String ids(boolean learners) {
    List<Member> members = cluster.membership().getMembersList();
    return members.stream()
        .filter(member -> member.getLearner() == learners)
        .map(member -> Long.toUnsignedString(member.getId()))
        .collect(Collectors.joining(","));
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static ByteString number(long number) {
    return UnsafeByteOperations.unsafeWrap(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
  }
}
