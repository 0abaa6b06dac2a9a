package io.kvorum.mvcc.rocks;

/// Notified of each key added to or removed from the `latest` column family, in the order of the
/// changes.
public interface KeyCounter {
  void onKeyCreated(byte[] key);

  void onKeyRemoved(byte[] key);
}
