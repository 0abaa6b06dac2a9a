package io.kvorum.mvcc.rocks;

/// Receives keys, in order, as they are added to and removed from the `latest` column family.
public interface KeyCounter {
  void onKeyCreated(byte[] key);

  void onKeyRemoved(byte[] key);
}
