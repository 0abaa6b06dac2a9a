package io.kvorum.backup;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.lease.GrantedLease;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.auth.Role;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.replica.proto.storage.AuthStatus;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Decodes the data in a backup. Every method throws [CorruptBackupException] if it is invalid.
public record BackupContents(BackupFile file) {
  private static final byte[] ENABLED = {1};
  private static final Parser<UnknownFieldSet> ANY_MESSAGE =
      UnknownFieldSet.getDefaultInstance().getParserForType();

  /// Visits the versions up to the compacted revision and then every later change, in revision
  /// order, as a watch would report them.
  public void forEachEvent(Consumer<Event> consumer) throws CorruptBackupException {
    RevisionSequenceValidator validator = new RevisionSequenceValidator(file.compactedRevision());
    for (BoltCursor rows = file.changes(); rows.next(); ) {
      StoredChange change = validator.next(rows.key(), rows.value());
      if (!change.isRevisionBump()) {
        consumer.accept(toEvent(change));
      }
    }
  }

  private static Event toEvent(StoredChange change) {
    StoredKeyValue kv =
        change.isDelete()
            ? StoredKeyValue.tombstone(change.kv().key(), change.revision().main())
            : change.kv();
    return Event.newBuilder()
        .setType(change.isDelete() ? Event.EventType.DELETE : Event.EventType.PUT)
        .setKv(RangeConverter.toProto(kv))
        .build();
  }

  /// Visits the leases. Each row is a `leasepb.Lease`.
  ///
  /// @param grantIndex the log index to record as their generation
  public void forEachLease(long grantIndex, Consumer<LeaseRecord> consumer)
      throws CorruptBackupException {
    file.forEach(
        Bucket.LEASE,
        (key, value) -> {
          UnknownFieldSet lease = BackupFile.parse(value, ANY_MESSAGE);
          long id = varintField(lease, 1);
          long ttlSeconds = varintField(lease, 2);
          long remainingSeconds = varintField(lease, 3);
          if (id == 0 || ttlSeconds < 1 || ttlSeconds > GrantedLease.MAX_TTL_SECONDS) {
            throw new CorruptBackupException(
                "invalid lease %x with TTL %d s".formatted(id, ttlSeconds));
          }
          boolean hasRemainingTtl = remainingSeconds > 0 && remainingSeconds < ttlSeconds;
          consumer.accept(
              new LeaseRecord(
                  id, ttlSeconds, hasRemainingTtl ? 1000 * remainingSeconds : 0, grantIndex));
        });
  }

  /// Returns the last value of an integer field, or 0 if it is absent.
  private static long varintField(UnknownFieldSet fields, int field) {
    List<Long> values = fields.getField(field).getVarintList();
    return values.isEmpty() ? 0 : values.getLast();
  }

  /// Returns the encoded size of the users and roles, without keeping them in memory.
  public long authBytes() throws CorruptBackupException {
    long[] bytes = {0};
    for (Bucket bucket : List.of(Bucket.AUTH_USERS, Bucket.AUTH_ROLES)) {
      file.forEach(bucket, (key, value) -> bytes[0] += value.length);
    }
    return bytes[0];
  }

  /// Returns the users, the roles and the auth status, as the input of [AuthState#of].
  public NavigableMap<ByteString, ByteString> authRecords() throws CorruptBackupException {
    NavigableMap<ByteString, ByteString> records = new TreeMap<>(KEY_ORDER);
    AuthStatus initial = AuthState.of(records).status();
    file.forEach(
        Bucket.AUTH_USERS,
        (key, value) -> {
          User user = BackupFile.parse(value, User.parser());
          records.put(AuthState.userKey(user.getName().toStringUtf8()), user.toByteString());
        });
    file.forEach(
        Bucket.AUTH_ROLES,
        (key, value) -> {
          Role role = BackupFile.parse(value, Role.parser());
          records.put(AuthState.roleKey(role.getName().toStringUtf8()), role.toByteString());
        });
    AuthStatus status =
        initial.toBuilder()
            .setEnabled(Arrays.equals(file.value(Bucket.AUTH, "authEnabled"), ENABLED))
            .setRevision(Math.max(initial.getRevision(), number(Bucket.AUTH, "authRevision")))
            .build();
    if (!status.equals(initial)) { // a new cluster has no status record
      records.put(AuthState.statusKey(), status.toByteString());
    }
    return records;
  }

  /// Returns the index of the last log entry that the backup includes, or 0 if it names none.
  public long appliedIndex() throws CorruptBackupException {
    return number(Bucket.META, "consistent_index");
  }

  /// Returns whether etcd was still deleting old versions, so that some of them remain.
  public boolean isCompactionPending() throws CorruptBackupException {
    byte[] finished = file.value(Bucket.META, "finishedCompactRev");
    return file.compactedRevision()
        > (finished.length == 0 ? -1 : StoredChange.decodeRevision(finished).main());
  }

  private long number(Bucket bucket, String name) throws CorruptBackupException {
    byte[] bytes = file.value(bucket, name);
    return bytes.length == Long.BYTES ? ByteBuffer.wrap(bytes).getLong() : 0;
  }
}
