package io.kvorum.mvcc.rocks;

/// Notified of each key added to, resized in or removed from the `latest` column family, in the
/// order of the changes.
public interface KeyCounter {
  void onKeyCreated(byte[] key, int valueSize);

  void onValueResized(byte[] key, int deltaBytes);

  void onKeyRemoved(byte[] key, int valueSize);
}
