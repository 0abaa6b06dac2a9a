package io.kvorum.e2e.bounds;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.WireFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/// Reads [LargeValues] with `KV.Range`. Each key-value is verified and discarded as it arrives, so
/// this process can read many large responses concurrently.
final class LargeRangeReader {
  private static final int KVS_TAG =
      (RangeResponse.KVS_FIELD_NUMBER << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private LargeRangeReader() {}

  /// Reads `count` values starting at index `first` in one response, and returns the number that
  /// were correct.
  static int read(Channel channel, int first, int count) {
    MethodDescriptor<RangeRequest, RangeResponse> range = KVGrpc.getRangeMethod();
    MethodDescriptor<RangeRequest, Integer> method =
        range.toBuilder(range.getRequestMarshaller(), new VerifyingMarshaller(first)).build();
    CallOptions options =
        CallOptions.DEFAULT.withMaxInboundMessageSize(2 * count * LargeValues.VALUE_BYTES);
    return ClientCalls.blockingUnaryCall(channel, method, options, LargeValues.range(first, count));
  }

  private record VerifyingMarshaller(int first) implements MethodDescriptor.Marshaller<Integer> {
    @Override
    public InputStream stream(Integer value) {
      throw new UnsupportedOperationException("responses are only read");
    }

    @Override
    public Integer parse(InputStream stream) {
      try {
        CodedInputStream in = CodedInputStream.newInstance(stream);
        int correct = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
          if (tag != KVS_TAG) {
            in.skipField(tag);
          } else if (LargeValues.matches(
              in.readMessage(KeyValue.parser(), ExtensionRegistryLite.getEmptyRegistry()),
              first + correct)) {
            correct++;
          }
        }
        return correct;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
