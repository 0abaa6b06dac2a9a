package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.StoredKeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/// A change to a key, encoded once as an `mvccpb.Event` and shared by all its watchers.
///
/// The encoding is split in two, because only some watchers request the previous key-value:
///
/// ```
/// body      1: type (omitted for PUT)    2: kv       a complete event without prev_kv
/// previous  3: prev_kv                               appended on request; can be empty
/// ```
///
/// For a DELETE, the key-value contains only the key and mod revision.
public record EncodedEvent(ByteString key, Change.Kind kind, ByteString body, ByteString previous) {
  private static final int KV_FIELD = 2;
  private static final int PREV_KV_FIELD = 3;

  /// Field 1, with the value 1.
  private static final ByteString DELETE_TYPE = ByteString.fromHex("0801");

  /// `WatchResponse.events` is field 11.
  private static final int ELEMENT_TAG_BYTES = 1;

  /// The heap overhead per event.
  private static final long OVERHEAD_BYTES = 160;

  private static final int KEY_FIELD = 1;
  private static final int CREATE_REVISION_FIELD = 2;
  private static final int MOD_REVISION_FIELD = 3;
  private static final int VERSION_FIELD = 4;
  private static final int VALUE_FIELD = 5;
  private static final int LEASE_FIELD = 6;

  static EncodedEvent of(Change change) {
    ByteString key = change.keyValue().key();
    return new EncodedEvent(key, change.kind(), body(change), previous(change.previous()));
  }

  EncodedEvent withoutPrevious() {
    return new EncodedEvent(key, kind, body, ByteString.EMPTY);
  }

  /// Returns the encoded size, optionally including the previous key-value.
  public int size(boolean withPrevKv) {
    return body.size() + (withPrevKv ? previous.size() : 0);
  }

  /// Returns the encoded size within a response, including the tag and length prefix.
  public int elementSize(boolean withPrevKv) {
    int size = size(withPrevKv);
    return ELEMENT_TAG_BYTES + CodedOutputStream.computeUInt32SizeNoTag(size) + size;
  }

  /// Returns the sum of [#elementSize] for the events.
  public static long totalSize(Iterable<EncodedEvent> events, boolean withPrevKv) {
    long bytes = 0;
    for (EncodedEvent event : events) {
      bytes += event.elementSize(withPrevKv);
    }
    return bytes;
  }

  /// Returns the approximate heap size.
  long heapBytes() {
    return OVERHEAD_BYTES + key.size() + size(true);
  }

  private static ByteString body(Change change) {
    ByteString kv = encode(KV_FIELD, change.keyValue());
    return switch (change.kind()) {
      case PUT -> kv;
      case DELETE -> DELETE_TYPE.concat(kv);
    };
  }

  private static ByteString previous(Optional<StoredKeyValue> previous) {
    return previous.map(kv -> encode(PREV_KV_FIELD, kv)).orElse(ByteString.EMPTY);
  }

  private static int messageSize(int field, int size) {
    return CodedOutputStream.computeTagSize(field)
        + CodedOutputStream.computeUInt32SizeNoTag(size)
        + size;
  }

  private static int kvSize(StoredKeyValue kv) {
    return sizeOf(KEY_FIELD, kv.key())
        + sizeOf(CREATE_REVISION_FIELD, kv.createRevision())
        + sizeOf(MOD_REVISION_FIELD, kv.modRevision())
        + sizeOf(VERSION_FIELD, kv.version())
        + sizeOf(VALUE_FIELD, kv.value())
        + sizeOf(LEASE_FIELD, kv.lease());
  }

  /// Shares a large value. A small one is copied, because it can be part of a whole log entry.
  private static ByteString encode(int field, StoredKeyValue kv) {
    int sharedBytes = kv.value().size() < StoredKeyValue.LARGE_VALUE_BYTES ? 0 : kv.value().size();
    byte[] bytes = new byte[messageSize(field, kvSize(kv)) - sharedBytes];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(kvSize(kv));
      writeField(out, KEY_FIELD, kv.key());
      writeField(out, CREATE_REVISION_FIELD, kv.createRevision());
      writeField(out, MOD_REVISION_FIELD, kv.modRevision());
      writeField(out, VERSION_FIELD, kv.version());
      if (sharedBytes == 0) {
        writeField(out, VALUE_FIELD, kv.value());
      } else {
        out.writeTag(VALUE_FIELD, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(sharedBytes);
      }
      writeField(out, LEASE_FIELD, kv.lease());
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    out.checkNoSpaceLeft();
    ByteString encoded = UnsafeByteOperations.unsafeWrap(bytes);
    int valueOffset = bytes.length - sizeOf(LEASE_FIELD, kv.lease());
    return sharedBytes == 0
        ? encoded
        : encoded
            .substring(0, valueOffset)
            .concat(kv.value())
            .concat(encoded.substring(valueOffset));
  }

  private static int sizeOf(int field, long value) {
    return value == 0 ? 0 : CodedOutputStream.computeInt64Size(field, value);
  }

  private static int sizeOf(int field, ByteString value) {
    return value.isEmpty() ? 0 : CodedOutputStream.computeBytesSize(field, value);
  }

  private static void writeField(CodedOutputStream out, int field, long value) throws IOException {
    if (value != 0) {
      out.writeInt64(field, value);
    }
  }

  private static void writeField(CodedOutputStream out, int field, ByteString value)
      throws IOException {
    if (!value.isEmpty()) {
      out.writeBytes(field, value);
    }
  }
}
