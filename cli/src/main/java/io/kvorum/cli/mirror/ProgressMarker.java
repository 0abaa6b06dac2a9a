package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// How far a mirror has come. This is stored in a key of the cluster to which it copies, and every
/// transaction of the mirror writes this key, too.
///
/// The keys there have no change of the source after `revision`. Before following the source from
/// there, they have to be compared with it: of `revision` itself changes may be missing, and keys
/// vanish if their lease ends while no mirror runs.
///
/// @param value of the key, different for each transaction; empty if there is no such key
/// @param cluster the id of the source's cluster
/// @param revision a revision of the source
/// @param writtenAt the revision here at which the key was written
record ProgressMarker(ByteString value, long cluster, long revision, long writtenAt) {
  private static final ByteString FOLDER = ByteString.copyFromUtf8("kvorum/mirror/");
  private static final Pattern VALUE = Pattern.compile("([0-9a-f]{1,16}) ([0-9]{1,18}) .*");

  /// The key for the mirror of a prefix.
  static KeyRange key(ByteString prefix) {
    return KeyRange.key(FOLDER.concat(prefix));
  }

  /// Whether a mirror keeps its progress in this key. Such keys are never copied.
  static boolean isKeptIn(ByteString key) {
    return key.startsWith(FOLDER);
  }

  /// @param transaction a text that no other transaction has
  static ByteString value(long cluster, long revision, String transaction) {
    return ByteString.copyFromUtf8(Long.toHexString(cluster) + " " + revision + " " + transaction);
  }

  static ProgressMarker read(RetryingClient destination, KeyRange key) {
    RangeResponse found = destination.ask(client -> client.kv().get(Get.of(key)));
    if (found.getKvsCount() == 0) {
      return new ProgressMarker(ByteString.EMPTY, 0, 0, 0);
    }
    KeyValue pair = found.getKvs(0);
    Matcher value = VALUE.matcher(pair.getValue().toString(StandardCharsets.ISO_8859_1));
    if (!value.matches()) {
      throw new MirrorFailure(
          "the key " + pair.getKey().toString(StandardCharsets.ISO_8859_1) + " is not of a mirror");
    }
    return new ProgressMarker(
        pair.getValue(),
        Long.parseUnsignedLong(value.group(1), 16),
        Long.parseLong(value.group(2)),
        pair.getModRevision());
  }

  boolean exists() {
    return !value.isEmpty();
  }
}
