package io.kvorum.e2e.bounds;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.Locale;
import java.util.SplittableRandom;

/// 1 GiB of data under one prefix, as distinct, incompressible 1 MiB values.
final class LargeValues {
  static final int COUNT = 1024;
  static final int VALUE_BYTES = 1 << 20;

  /// The maximum number of in-flight puts. They add up to a quarter of the apply backlog at which
  /// the server rejects writes.
  private static final int IN_FLIGHT = 8;

  /// Each value is a different slice of these random bytes.
  private static final ByteString RANDOM = random(2 * VALUE_BYTES);

  private LargeValues() {}

  static void load(Channel channel) throws InterruptedException {
    KVGrpc.KVStub kv = KVGrpc.newStub(channel);
    InFlightLimiter puts = new InFlightLimiter(IN_FLIGHT);
    for (int number = 0; number < COUNT; number++) {
      kv.put(
          PutRequest.newBuilder().setKey(key(number)).setValue(value(number)).build(), puts.next());
    }
    puts.finish();
  }

  /// Returns a request for `count` values starting at index `first`.
  static RangeRequest range(int first, int count) {
    return RangeRequest.newBuilder().setKey(key(first)).setRangeEnd(key(first + count)).build();
  }

  static boolean matches(KeyValue kv, int number) {
    return kv.getKey().equals(key(number))
        && kv.getValue().asReadOnlyByteBuffer().equals(value(number).asReadOnlyByteBuffer());
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "large/%06d", number));
  }

  private static ByteString value(int number) {
    int first = number * (VALUE_BYTES / COUNT);
    return RANDOM.substring(first, first + VALUE_BYTES);
  }

  private static ByteString random(int count) {
    byte[] bytes = new byte[count];
    new SplittableRandom(1).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
