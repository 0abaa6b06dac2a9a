package io.kvorum.backup;

/// Receives the progress of writing or reading a backup.
@FunctionalInterface
public interface ByteProgress {
  ByteProgress IGNORED = (doneBytes, totalBytes) -> {};

  /// Reports how much is done so far.
  ///
  /// @param totalBytes can be an estimate, which can change
  void report(long doneBytes, long totalBytes);
}
