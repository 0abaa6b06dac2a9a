package io.kvorum.replica.kv;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.proto.etcd.RangeResponse;
import java.io.IOException;

/// Encodes pairs of the store as `mvccpb.KeyValue`, alone or as `kvs` of a `RangeResponse`. It does
/// not create a protobuf message for each pair, which would take 6 % of the CPU time of a range of
/// 500 keys.
public final class PairEncoding {
  private static final int KEY = io.kvorum.proto.mvcc.KeyValue.KEY_FIELD_NUMBER;
  private static final int CREATE = io.kvorum.proto.mvcc.KeyValue.CREATE_REVISION_FIELD_NUMBER;
  private static final int MOD = io.kvorum.proto.mvcc.KeyValue.MOD_REVISION_FIELD_NUMBER;
  private static final int VERSION = io.kvorum.proto.mvcc.KeyValue.VERSION_FIELD_NUMBER;
  private static final int VALUE = io.kvorum.proto.mvcc.KeyValue.VALUE_FIELD_NUMBER;
  private static final int LEASE = io.kvorum.proto.mvcc.KeyValue.LEASE_FIELD_NUMBER;

  private PairEncoding() {}

  /// Returns how many bytes the pair takes in a `RangeResponse`.
  public static int size(KeyValue pair) {
    int size = sizeOfMessage(pair);
    return CodedOutputStream.computeTagSize(RangeResponse.KVS_FIELD_NUMBER)
        + CodedOutputStream.computeUInt32SizeNoTag(size)
        + size;
  }

  /// Returns how many bytes [#writeMessage] writes.
  public static int sizeOfMessage(KeyValue pair) {
    int size = 0;
    if (!pair.key().isEmpty()) {
      size += CodedOutputStream.computeBytesSize(KEY, pair.key());
    }
    size += sizeOf(pair.createRevision());
    size += sizeOf(pair.modRevision());
    size += sizeOf(pair.version());
    if (!pair.value().isEmpty()) {
      size += CodedOutputStream.computeBytesSize(VALUE, pair.value());
    }
    return size + sizeOf(pair.lease());
  }

  /// Returns the size of a numeric field. Zero is not encoded, and every tag takes one byte.
  private static int sizeOf(long number) {
    return number == 0 ? 0 : 1 + CodedOutputStream.computeInt64SizeNoTag(number);
  }

  /// Writes the pair as a part of a `RangeResponse`.
  public static void write(KeyValue pair, CodedOutputStream out) throws IOException {
    out.writeTag(RangeResponse.KVS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(sizeOfMessage(pair));
    writeMessage(pair, out);
  }

  /// Writes the pair alone, with its fields in the same order as protobuf writes them.
  public static void writeMessage(KeyValue pair, CodedOutputStream out) throws IOException {
    if (!pair.key().isEmpty()) {
      out.writeBytes(KEY, pair.key());
    }
    write(CREATE, pair.createRevision(), out);
    write(MOD, pair.modRevision(), out);
    write(VERSION, pair.version(), out);
    if (!pair.value().isEmpty()) {
      out.writeBytes(VALUE, pair.value());
    }
    write(LEASE, pair.lease(), out);
  }

  private static void write(int field, long number, CodedOutputStream out) throws IOException {
    if (number != 0) {
      out.writeInt64(field, number);
    }
  }
}
