package io.kvorum.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.CheckpointMetadata;
import io.kvorum.mvcc.KeyOrder;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.checkpoint.CheckpointReader;
import io.kvorum.mvcc.checkpoint.CheckpointReader.Version;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.kv.RangeConverter;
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
final class BackupWriter {
  private static final ByteString REMOVED = ByteString.copyFromUtf8("removed");
  private static final long MILLIS_PER_SECOND = 1000;

  // Field numbers of leasepb.Lease.
  private static final int LEASE_ID = 1;
  private static final int LEASE_TTL = 2;
  private static final int LEASE_REMAINING_TTL = 3;
  private static final int MAX_LEASE_BYTES = 3 * (1 + 10);

  private final CheckpointReader checkpoint;
  private final CheckpointMetadata metadata;
  private final ClusterState cluster;
  private final AuthState auth;
  private final BoltWriter writer;

  BackupWriter(CheckpointReader checkpoint, BoltWriter writer) {
    this.checkpoint = checkpoint;
    this.metadata = checkpoint.metadata();
    this.cluster = ClusterState.load(metadata::find);
    this.auth = AuthState.of(checkpoint.auth());
    this.writer = writer;
  }

  /// Returns the storage version, or an empty string if the cluster does not have one yet.
  String version() {
    return cluster.version().map(ClusterVersion::getClusterVersion).orElse("");
  }

  /// Writes all buckets. The header depends only on the checkpoint, and not on `values`.
  BoltWriter.Header write(CheckpointReader.Values values) throws IOException {
    for (Bucket bucket : Bucket.values()) {
      switch (bucket) {
        case KEY -> checkpoint.forEachVersion(values, this::putVersion);
        case LEASE -> checkpoint.forEachLease(this::putLease);
        case ALARM, AUTH, AUTH_ROLES, AUTH_USERS, CLUSTER, MEMBERS, MEMBERS_REMOVED, META -> {
          for (Map.Entry<ByteString, ByteString> row : rows(bucket).entrySet()) {
            writer.put(row.getKey(), row.getValue());
          }
        }
      }
      writer.finish(bucket);
    }
    return writer.finish();
  }

  private void putVersion(Version version) throws IOException {
    boolean isDelete = version.kind() == Change.Kind.DELETE;
    StoredKeyValue kv =
        isDelete ? StoredKeyValue.tombstone(version.keyValue().key(), 0) : version.keyValue();
    writer.put(
        revisionKey(version.revision(), isDelete), RangeConverter.toProto(kv).toByteString());
  }

  private static ByteString revisionKey(Revision revision, boolean isDelete) {
    return UnsafeByteOperations.unsafeWrap(StoredChange.encodeRevision(revision, isDelete));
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
    writer.put(bigEndian(lease.id()), value.toByteString());
  }

  /// Returns the rows of a small bucket.
  private SortedMap<ByteString, ByteString> rows(Bucket bucket) {
    SortedMap<ByteString, ByteString> rows = new TreeMap<>(KeyOrder.KEY_ORDER);
    switch (bucket) {
      case KEY, LEASE -> throw new IllegalArgumentException(bucket + " is too large to buffer");
      case ALARM -> {
        for (AlarmMember alarm : cluster.alarms().all()) {
          rows.put(alarm.toByteString(), ByteString.EMPTY);
        }
      }
      case AUTH -> {
        if (auth.isEnabled()) {
          rows.put(utf8("authEnabled"), ByteString.copyFrom(new byte[] {1}));
        }
        rows.put(utf8("authRevision"), bigEndian(auth.revision()));
      }
      case AUTH_ROLES ->
          auth.roles().forEach(role -> rows.put(role.getName(), role.toByteString()));
      case AUTH_USERS ->
          auth.users().forEach(user -> rows.put(user.getName(), user.toByteString()));
      case CLUSTER -> {
        if (!version().isEmpty()) {
          rows.put(utf8("clusterVersion"), utf8(version()));
        }
      }
      case MEMBERS -> {
        for (Member member : cluster.membership().getMembersList()) {
          rows.put(utf8(Long.toHexString(member.getId())), utf8(MemberListJson.write(member)));
        }
      }
      case MEMBERS_REMOVED -> {
        for (long id : cluster.membership().getRemovedList()) {
          rows.put(utf8(Long.toHexString(id)), REMOVED);
        }
      }
      case META -> putMeta(rows);
    }
    return rows;
  }

  private void putMeta(SortedMap<ByteString, ByteString> rows) {
    rows.put(utf8("consistent_index"), bigEndian(metadata.appliedIndex()));
    rows.put(utf8("term"), bigEndian(metadata.appliedTerm()));
    rows.put(utf8("confState"), utf8(confStateJson()));
    if (cluster.incarnation().isCommitted()) {
      rows.put(utf8(BackupFile.INCARNATION_KEY), utf8(cluster.incarnation().toString()));
    }
    if (metadata.compactedRevision() >= 0) {
      ByteString compacted = revisionKey(new Revision(metadata.compactedRevision(), 0), false);
      rows.put(utf8("scheduledCompactRev"), compacted);
      rows.put(utf8("finishedCompactRev"), compacted);
    }
    if (!version().isEmpty()) {
      rows.put(utf8("storageVersion"), utf8(version()));
    }
  }

  /// Returns the voters and learners as Raft's `ConfState` in JSON.
  private String confStateJson() {
    String learners = joinMemberIds(true);
    return "{\"voters\":[%s],%s\"auto_leave\":false}"
        .formatted(
            joinMemberIds(false),
            learners.isEmpty() ? "" : "\"learners\":[%s],".formatted(learners));
  }

  private String joinMemberIds(boolean learners) {
    List<Member> members = cluster.membership().getMembersList();
    return members.stream()
        .filter(member -> member.getLearner() == learners)
        .map(member -> Long.toUnsignedString(member.getId()))
        .collect(Collectors.joining(","));
  }

  private static ByteString utf8(String string) {
    return ByteString.copyFromUtf8(string);
  }

  private static ByteString bigEndian(long number) {
    return UnsafeByteOperations.unsafeWrap(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
  }
}
