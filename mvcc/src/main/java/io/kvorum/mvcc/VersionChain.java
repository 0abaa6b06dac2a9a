package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The retained versions of one key (spec/mvcc.md §3). Valid while the transaction of its
/// [VersionReader] is open.
public final class VersionChain {
  private final VersionReader reader;
  private final byte[] key;
  private final @Nullable StoredRecord latest; // null if the key has no versions

  VersionChain(VersionReader reader, byte[] key, @Nullable StoredRecord latest) {
    this.reader = reader;
    this.key = key;
    this.latest = latest;
  }

  public ByteString key() {
    return UnsafeByteOperations.unsafeWrap(key);
  }

  /// Returns the version that is live at the transaction's current revision.
  public Optional<StoredVersion> current() {
    return lastChange().filter(StoredVersion::isLive);
  }

  /// Returns the version that was live at `revision`. Throws [RevisionOutOfRangeException].
  public Optional<StoredVersion> at(long revision) {
    return lastChangeAt(revision).filter(StoredVersion::isLive);
  }

  /// Returns the latest put or delete. A delete that is no longer retained can be missing.
  public Optional<StoredVersion> lastChange() {
    return toVersion(latest);
  }

  /// Like [#lastChange], as of `revision`. Throws [RevisionOutOfRangeException].
  public Optional<StoredVersion> lastChangeAt(long revision) {
    return toVersion(reader.resolve(key, latest, revision));
  }

  private Optional<StoredVersion> toVersion(@Nullable StoredRecord record) {
    return Optional.ofNullable(record).map(found -> new StoredVersion(reader, key, found));
  }
}
