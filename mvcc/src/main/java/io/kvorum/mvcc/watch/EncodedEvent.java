package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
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
  private static final int TYPE_FIELD = 1;
  private static final int KV_FIELD = 2;
  private static final int PREV_KV_FIELD = 3;
  private static final int DELETE_TYPE = 1;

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

  /// Returns the approximate heap size.
  long heapBytes() {
    return OVERHEAD_BYTES + key.size() + size(true);
  }

  private static ByteString body(Change change) {
    StoredKeyValue kv = change.keyValue();
    int kvSize = kvSize(kv);
    return switch (change.kind()) {
      case PUT -> encode(messageSize(KV_FIELD, kvSize), out -> write(out, KV_FIELD, kv));
      case DELETE -> {
        int typeSize = CodedOutputStream.computeEnumSize(TYPE_FIELD, DELETE_TYPE);
        yield encode(
            typeSize + messageSize(KV_FIELD, kvSize),
            out -> {
              out.writeEnum(TYPE_FIELD, DELETE_TYPE);
              write(out, KV_FIELD, kv);
            });
      }
    };
  }

  private static ByteString previous(Optional<StoredKeyValue> previous) {
    return previous
        .map(
            kv ->
                encode(
                    messageSize(PREV_KV_FIELD, kvSize(kv)), out -> write(out, PREV_KV_FIELD, kv)))
        .orElse(ByteString.EMPTY);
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

  private static void write(CodedOutputStream out, int field, StoredKeyValue kv)
      throws IOException {
    out.writeTag(field, 2);
    out.writeUInt32NoTag(kvSize(kv));
    writeField(out, KEY_FIELD, kv.key());
    writeField(out, CREATE_REVISION_FIELD, kv.createRevision());
    writeField(out, MOD_REVISION_FIELD, kv.modRevision());
    writeField(out, VERSION_FIELD, kv.version());
    writeField(out, VALUE_FIELD, kv.value());
    writeField(out, LEASE_FIELD, kv.lease());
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

  private static ByteString encode(int size, Encoder encoder) {
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      encoder.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    out.checkNoSpaceLeft();
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  @FunctionalInterface
  private interface Encoder {
    void writeTo(CodedOutputStream out) throws IOException;
  }
}
