package io.kvorum.benchmarks.load;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.kvorum.proto.etcd.RangeResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/// Reads fields directly from serialized responses. The load generator usually needs only one or
/// two numbers, and fully parsing thousands of keys would cost more than the server spends
/// producing them.
public final class RawResponses {
  private static final int HEADER = 1; // field number of the header in every response
  private static final int HEADER_REVISION = 3;

  private static final Marshaller<byte[]> BYTES =
      new Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
          try {
            byte[] bytes = new byte[message.available()]; // gRPC guarantees the whole message
            int _ = message.readNBytes(bytes, 0, bytes.length);
            return bytes;
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private static final Marshaller<byte[]> DISCARD =
      new Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return BYTES.stream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
          return new byte[0];
        }
      };

  private RawResponses() {}

  /// Returns a descriptor that yields responses as raw bytes.
  public static <ReqT> MethodDescriptor<ReqT, byte[]> of(MethodDescriptor<ReqT, ?> method) {
    return method.toBuilder(method.getRequestMarshaller(), BYTES).build();
  }

  /// Returns a descriptor whose responses are received in full but never copied to the heap.
  public static <ReqT> MethodDescriptor<ReqT, byte[]> discarding(MethodDescriptor<ReqT, ?> method) {
    return method.toBuilder(method.getRequestMarshaller(), DISCARD).build();
  }

  /// Parses a whole range response. Its keys and values share the array.
  public static RangeResponse parseRange(byte[] response) {
    try {
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(response).newCodedInput();
      in.enableAliasing(true);
      return RangeResponse.parseFrom(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns the revision in the response header, or 0 if it is missing.
  static long revision(byte[] response) {
    return readVarint(response, HEADER, HEADER_REVISION);
  }

  /// Returns an integer or boolean field, or 0 if it is missing.
  ///
  /// @param path field numbers from the outermost message inward; a repeated field resolves to its
  ///   first element
  static long readVarint(byte[] response, int... path) {
    try {
      CodedInputStream in = CodedInputStream.newInstance(response);
      for (int i = 0; i < path.length - 1; i++) {
        if (!skipToField(in, path[i])) {
          return 0;
        }
        int _ = in.pushLimit(in.readRawVarint32());
      }
      return skipToField(in, path[path.length - 1]) ? in.readRawVarint64() : 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Counts the occurrences of a field across all enclosing messages.
  ///
  /// @param path field numbers from the outermost message inward
  static int count(byte[] response, int... path) {
    try {
      return count(CodedInputStream.newInstance(response), path, 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int count(CodedInputStream in, int[] path, int depth) throws IOException {
    int count = 0;
    while (skipToField(in, path[depth])) {
      int length = in.readRawVarint32();
      if (depth == path.length - 1) {
        count++;
        in.skipRawBytes(length);
      } else {
        int oldLimit = in.pushLimit(length);
        count += count(in, path, depth + 1);
        in.popLimit(oldLimit);
      }
    }
    return count;
  }

  /// Advances past the tag of the field's next occurrence.
  private static boolean skipToField(CodedInputStream in, int field) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == field) {
        return true;
      }
      if (!in.skipField(tag)) {
        return false;
      }
    }
    return false;
  }
}
