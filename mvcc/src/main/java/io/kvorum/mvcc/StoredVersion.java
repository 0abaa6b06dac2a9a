package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueRef;
import java.util.Optional;

/// A put or a delete of a key, whose value is loaded only on demand. Valid while the transaction of
/// its [VersionReader] is open.
public final class StoredVersion {
  private final VersionReader reader;
  private final byte[] key;
  private final StoredRecord record;

  StoredVersion(VersionReader reader, byte[] key, StoredRecord record) {
    this.reader = reader;
    this.key = key;
    this.record = record;
  }

  public ByteString key() {
    return UnsafeByteOperations.unsafeWrap(key);
  }

  /// Returns true for a put, and false for a delete.
  public boolean isLive() {
    return record.isLive();
  }

  public long modRevision() {
    return record.modRevision();
  }

  /// Returns the ID of the attached lease, or 0 for none.
  public long lease() {
    return record.lease();
  }

  public int valueSize() {
    return record.valueSize();
  }

  /// Returns when, by whom and why the change was made. That is unknown if it was restored from a
  /// backup, or if it is a delete that is no longer retained.
  public Optional<RevisionMetadata> origin() {
    return reader.metadata(record);
  }

  /// Returns the key's preceding put or delete. This change must be later than the retained
  /// revision, or the method can throw [RevisionOutOfRangeException].
  public Optional<StoredVersion> previous() {
    return Optional.ofNullable(reader.previous(record))
        .map(old -> new StoredVersion(reader, key, old));
  }

  /// Returns the key-value of a put, with an empty value.
  public StoredKeyValue metadata() {
    return StoredKeyValue.of(key, record, ByteString.EMPTY);
  }

  /// Returns the key-value of a put.
  public StoredKeyValue load() {
    return StoredKeyValue.of(key, record, reader.loadValue(record));
  }

  /// Compares the values of two puts. Loads them only if they are different versions with the same
  /// size and checksum.
  public boolean hasSameValue(StoredVersion other) {
    if (position().equals(other.position()) && key().equals(other.key())) {
      return true;
    }
    ValueRef ref = record.valueRef();
    ValueRef otherRef = other.record.valueRef();
    return valueSize() == other.valueSize()
        && (ref == null || otherRef == null || ref.checksum() == otherRef.checksum())
        && reader.loadValue(record).equals(reader.loadValue(other.record));
  }

  Revision position() {
    return new Revision(record.modRevision(), record.modSubRevision());
  }
}
