package io.kvorum.replica.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.replica.command.IncompatibleVersionException;

/// The keys of the replicated metadata that the server stores in the `meta` column family,
/// alongside the store's internal metadata. The key strings are part of the storage format.
public enum ClusterMetaKey {
  ALARMS("alarms"),
  MEMBERSHIP("membership"),
  CLUSTER_VERSION("cluster-version"),
  STANDBY("standby"),
  /// See [io.kvorum.raft.recovery.TermHistory#encodeStarts].
  TERM_HISTORY("term-history");

  private final String key;

  ClusterMetaKey(String key) {
    this.key = key;
  }

  public String key() {
    return key;
  }

  /// Decodes a record written by this or an earlier version.
  <T> T parse(ByteString bytes, Parser<T> parser) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new InvariantViolationException("stored " + key + " is corrupt", e);
    }
  }

  /// Rejects a record in an unsupported format. Guessing at its contents could make members
  /// diverge.
  void checkFormat(int actual, int supported) {
    if (actual != supported) {
      throw new IncompatibleVersionException(
          "stored " + key + " has format " + actual + ", but this build supports " + supported);
    }
  }
}
