package io.kvorum.e2e.bounds;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.Locale;
import java.util.SplittableRandom;

/// One GiB of data under one prefix: values of 1 MiB that are all different and cannot be
/// compressed.
final class LargeValues {
  static final int COUNT = 1024;
  static final int VALUE_BYTES = 1 << 20;

  /// How many puts may be in progress. Together they are a quarter of the entries that the server
  /// lets wait between commit and apply before it refuses writes.
  private static final int IN_FLIGHT = 8;

  /// Each value is another part of these random bytes.
  private static final ByteString RANDOM = random(2 * VALUE_BYTES);

  private LargeValues() {}

  static void load(Channel channel) throws InterruptedException {
    KVGrpc.KVStub kv = KVGrpc.newStub(channel);
    InFlight puts = new InFlight(IN_FLIGHT);
    for (int number = 0; number < COUNT; number++) {
      kv.put(
          PutRequest.newBuilder().setKey(key(number)).setValue(value(number)).build(), puts.next());
    }
    puts.finish();
  }

  /// A request for `count` values from number `first` on.
  static RangeRequest range(int first, int count) {
    return RangeRequest.newBuilder().setKey(key(first)).setRangeEnd(key(first + count)).build();
  }

  static boolean isPair(KeyValue pair, int number) {
    return pair.getKey().equals(key(number))
        && pair.getValue().asReadOnlyByteBuffer().equals(value(number).asReadOnlyByteBuffer());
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
