package io.kvorum.cli.mirror;

import static io.kvorum.cli.output.Formatting.quote;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KeyRange;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The mirror's position, stored in a destination key that every mirror transaction updates.
///
/// The destination contains no changes newer than `sourceRevision`. It must still be diffed before
/// resuming: that revision may be only partially applied, and leases can expire while the mirror is
/// not running.
///
/// @param value the key's value, unique per transaction; empty if the key does not exist
/// @param clusterId the source's cluster ID
/// @param modRevision the key's mod revision on the destination
record ProgressMarker(ByteString value, long clusterId, long sourceRevision, long modRevision) {
  private static final ByteString KEY_PREFIX = ByteString.copyFromUtf8("kvorum/mirror/");
  private static final Pattern FORMAT = Pattern.compile("([0-9a-f]{1,16}) ([0-9]{1,18}) .*");

  /// Returns the marker key for the mirror of `prefix`.
  static KeyRange key(ByteString prefix) {
    return KeyRange.key(KEY_PREFIX.concat(prefix));
  }

  /// Whether `key` holds any mirror's marker. Such keys are never replicated.
  static boolean isMarkerKey(ByteString key) {
    return key.startsWith(KEY_PREFIX);
  }

  static ByteString encode(long clusterId, long sourceRevision, String txnId) {
    return ByteString.copyFromUtf8(
        Long.toHexString(clusterId) + " " + sourceRevision + " " + txnId);
  }

  static ProgressMarker read(RetryingClient destination, KeyRange key) {
    RangeResponse response = destination.get(Get.of(key));
    if (response.getKvsCount() == 0) {
      return new ProgressMarker(ByteString.EMPTY, 0, 0, 0);
    }
    KeyValue stored = response.getKvs(0);
    Matcher fields = FORMAT.matcher(stored.getValue().toStringUtf8());
    if (!fields.matches()) {
      throw new CommandException("key " + quote(stored.getKey()) + " is not a progress marker");
    }
    return new ProgressMarker(
        stored.getValue(),
        Long.parseUnsignedLong(fields.group(1), 16),
        Long.parseLong(fields.group(2)),
        stored.getModRevision());
  }

  boolean exists() {
    return !value.isEmpty();
  }
}
