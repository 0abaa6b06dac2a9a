package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.CheckpointView;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Describes the state captured by a checkpoint.
///
/// @param appliedIndex the index of the last log entry included
/// @param compactedRevision the compacted revision; −1 before the first compaction
/// @param meta the replicated metadata, keyed by owner name
public record CheckpointMetadata(
    long appliedIndex,
    long appliedTerm,
    long currentRevision,
    long compactedRevision,
    SortedMap<String, ByteString> meta) {
  public CheckpointMetadata {
    meta = Collections.unmodifiableSortedMap(new TreeMap<>(meta));
  }

  /// Reads the metadata of the checkpoint in `directory` and checks that its SST files are
  /// complete, without modifying them. Throws [io.kvorum.mvcc.rocks.StoreOpenException] or
  /// [StorageException] if a store could not be opened from them.
  ///
  /// @param tempDir a scratch directory for RocksDB
  public static CheckpointMetadata inspect(Path directory, Path tempDir) {
    try (CheckpointView view = CheckpointView.open(directory, tempDir)) {
      return of(view);
    }
  }

  /// Like [#inspect], but also verifies the checksums of all files and the consistency of the rows
  /// (mvcc-H6), so that a snapshot cannot spread damage to another member.
  public static CheckpointMetadata verify(Path directory, Path tempDir) {
    try (CheckpointView view = CheckpointView.open(directory, tempDir)) {
      view.verifyChecksums();
      Optional<String> alteration = new CheckpointVerifier(view, () -> {}).findAlteration();
      if (alteration.isPresent()) {
        throw StorageException.corruption("%s in %s", alteration.get(), directory);
      }
      return of(view);
    }
  }

  /// Reads the metadata of an open checkpoint.
  public static CheckpointMetadata of(CheckpointView view) {
    SortedMap<String, ByteString> meta = new TreeMap<>();
    view.metadata()
        .forEach((name, value) -> meta.put(name, UnsafeByteOperations.unsafeWrap(value)));
    StateRecord state = MetaTable.state(view);
    return new CheckpointMetadata(
        state.appliedIndex(),
        state.appliedTerm(),
        state.currentRevision(),
        state.compactedRevision(),
        meta);
  }

  /// Returns a replicated metadata value; see [MvccStore#meta].
  public Optional<ByteString> find(String name) {
    return Optional.ofNullable(meta.get(name));
  }
}
