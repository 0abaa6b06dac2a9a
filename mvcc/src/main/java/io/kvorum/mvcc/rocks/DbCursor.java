package io.kvorum.mvcc.rocks;

/// A cursor over stored rows, which can also move backward.
public interface DbCursor extends RowCursor {
  /// Moves to the previous row. The cursor must be valid, and does not stop at its first key.
  void previous();

  /// Moves to the last row before the cursor's end.
  void seekToLast();

  /// Also supports seeking backward.
  @Override
  void seek(byte[] key);
}
