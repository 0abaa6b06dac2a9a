package io.kvorum.backup;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.lease.Lease;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreLoad;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.auth.Role;
import io.kvorum.proto.auth.User;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.proto.storage.AuthStatus;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;

/// Makes a store with the content of a backup (decision 33): the keys as they were at the compacted
/// revision, then every later change in its order, then leases, users and roles.
///
/// The code that makes changes from the log makes these, too. So the store hashes like one that has
/// applied the same history. Used by one thread.
public final class RestoredStore {
  private static final int PAGE_STEP = 64;
  private static final int KEY_STEP = 8;
  private static final byte[] ENABLED = {1};
  private static final Parser<UnknownFieldSet> ANY_MESSAGE =
      UnknownFieldSet.getDefaultInstance().getParserForType();

  private final BackupFile file;
  private final MvccStore store;
  private ApplyBatch batch;

  private RestoredStore(BackupFile file, MvccStore store) {
    this.file = file;
    this.store = store;
    this.batch = store.newBatch();
  }

  /// Creates the store in `directory`, and opens it. Its applied index is 0.
  ///
  /// @param compacted the compacted revision of the store: that of the file, or one after its
  ///   newest revision, with which the store then begins
  /// @param grantIndex the log index at which all leases count as granted
  /// @param progress is told from time to time how many bytes of the file were restored
  /// @throws DamagedBackup if the file contradicts itself; the directory cannot be used then
  public static MvccStore create(
      Path directory,
      StoreOptions options,
      BackupFile file,
      long compacted,
      long grantIndex,
      LongConsumer progress)
      throws DamagedBackup {
    MvccStore store;
    try (StoreLoad load = new StoreLoad(directory, options, compacted, spreadOf(file))) {
      restoreKeys(file, load, compacted, progress);
      store = load.finish();
    }
    try {
      RestoredStore restored = new RestoredStore(file, store);
      restored.restoreLeases(grantIndex);
      restored.restoreUsers();
      restored.commit();
      return store;
    } catch (Throwable failure) {
      store.close();
      throw failure;
    }
  }

  /// One in about 500 keys. Neighbouring keys may be in the same page, so this takes many pages,
  /// and few keys of each.
  private static NavigableSet<byte[]> spreadOf(BackupFile file) throws DamagedBackup {
    NavigableSet<byte[]> some = new TreeSet<>(Arrays::compareUnsigned);
    BoltRows rows = file.someChanges(PAGE_STEP);
    while (rows.next()) {
      some.add(StoredChange.of(rows.key(), rows.value()).pair().key().toByteArray());
    }
    NavigableSet<byte[]> spread = new TreeSet<>(Arrays::compareUnsigned);
    int place = 0;
    for (byte[] key : some) {
      if (++place % KEY_STEP == 0) {
        spread.add(key);
      }
    }
    return spread;
  }

  private static void restoreKeys(
      BackupFile file, StoreLoad load, long compacted, LongConsumer progress) throws DamagedBackup {
    long bytes = 0;
    try (ChangeStream changes = new ChangeStream(file)) {
      for (List<StoredChange> next = changes.next(); !next.isEmpty(); next = changes.next()) {
        for (StoredChange change : next) {
          if (change.at().main() > compacted) {
            replay(change, load);
          } else if (change.isDelete()) {
            load.keepDelete(change.pair().key(), change.at().main());
          } else if (!change.isFiller()) {
            load.keep(change.pair());
          }
          bytes += change.pair().key().size() + change.pair().value().size();
        }
        progress.accept(bytes);
      }
    }
  }

  /// Makes a later change again, and checks that it has the same result as before.
  private static void replay(StoredChange change, StoreLoad load) throws DamagedBackup {
    KeyValue pair = change.pair();
    long revision = change.at().main();
    if (change.isDelete()) {
      if (!load.delete(change.at(), pair.key())) {
        throw new DamagedBackup("revision " + revision + " deletes a key that does not exist");
      }
      return;
    }
    KeyValue result = load.put(change.at(), pair.key(), pair.value(), pair.lease());
    if (result.version() != pair.version() || result.createRevision() != pair.createRevision()) {
      throw new DamagedBackup(
          "revision %d has version %d of a key created at %d, and not %d of one created at %d"
              .formatted(
                  revision,
                  pair.version(),
                  pair.createRevision(),
                  result.version(),
                  result.createRevision()));
    }
  }

  private void commitIfLarge() {
    if (batch.isLarge()) {
      commit();
      batch = store.newBatch();
    }
  }

  private void commit() {
    batch.commit(0, 0);
  }

  /// Restores the leases. Each row is a `leasepb.Lease`.
  private void restoreLeases(long grantIndex) throws DamagedBackup {
    file.forEach(
        Bucket.LEASE,
        (key, value) -> {
          UnknownFieldSet lease = BackupFile.parse(value, ANY_MESSAGE);
          long id = number(lease, 1);
          long ttlSeconds = number(lease, 2);
          long remainingSeconds = number(lease, 3);
          if (id == 0 || ttlSeconds < 1 || ttlSeconds > Lease.MAX_TTL_SECONDS) {
            throw new DamagedBackup("lease %x cannot have a TTL of %d s".formatted(id, ttlSeconds));
          }
          boolean isReduced = remainingSeconds > 0 && remainingSeconds < ttlSeconds;
          batch.putLease(
              new LeaseRecord(id, ttlSeconds, isReduced ? 1000 * remainingSeconds : 0, grantIndex));
          commitIfLarge();
        });
  }

  /// The last value of an integer field; 0 if there is none.
  private static long number(UnknownFieldSet fields, int field) {
    List<Long> values = fields.getField(field).getVarintList();
    return values.isEmpty() ? 0 : values.getLast();
  }

  private void restoreUsers() throws DamagedBackup {
    file.forEach(
        Bucket.AUTH_USERS,
        (key, value) -> {
          User user = BackupFile.parse(value, User.parser());
          batch.putAuth(AuthState.keyOfUser(user.getName().toStringUtf8()), user.toByteString());
        });
    file.forEach(
        Bucket.AUTH_ROLES,
        (key, value) -> {
          Role role = BackupFile.parse(value, Role.parser());
          batch.putAuth(AuthState.keyOfRole(role.getName().toStringUtf8()), role.toByteString());
        });
    restoreAuthStatus();
  }

  private void restoreAuthStatus() throws DamagedBackup {
    AuthStatus initial = AuthState.of(new TreeMap<>(KEY_ORDER)).status();
    byte[] revision = file.value(Bucket.AUTH, "authRevision");
    long known = revision.length == Long.BYTES ? ByteBuffer.wrap(revision).getLong() : 0;
    AuthStatus status =
        initial.toBuilder()
            .setEnabled(Arrays.equals(file.value(Bucket.AUTH, "authEnabled"), ENABLED))
            .setRevision(Math.max(initial.getRevision(), known))
            .build();
    if (!status.equals(initial)) { // a new cluster has no record of it
      batch.putAuth(AuthState.keyOfStatus(), status.toByteString());
    }
  }
}
