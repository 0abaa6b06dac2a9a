package io.kvorum.replica.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.kvorum.invariant.InvariantViolation;
import io.kvorum.replica.command.ProgramOutdated;

/// The replicated facts that the server keeps in the store's `meta` family, next to those of the
/// store itself. Their names are part of the storage format.
public enum StoredFact {
  ALARMS("alarms"),
  MEMBERSHIP("membership"),
  CLUSTER_VERSION("cluster-version"),
  /// 8 bytes, big-endian; only in a cluster that was restored from a backup (decision 45).
  BACKUP_FINGERPRINT("backup-fingerprint");

  private final String key;

  StoredFact(String key) {
    this.key = key;
  }

  public String key() {
    return key;
  }

  /// Decodes a record that this program or an earlier one has written.
  <T> T parse(ByteString bytes, Parser<T> parser) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new InvariantViolation("stored " + key + " is damaged", e);
    }
  }

  /// Refuses a record whose format this program does not know. If it guessed the content, members
  /// could diverge.
  void checkFormat(int found, int known) {
    if (found != known) {
      throw new ProgramOutdated(
          "stored " + key + " has format " + found + ", this program knows " + known);
    }
  }
}
