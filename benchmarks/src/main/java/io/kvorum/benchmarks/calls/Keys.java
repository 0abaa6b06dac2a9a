package io.kvorum.benchmarks.calls;

import com.google.protobuf.ByteString;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// A directory of numbered keys, which sort by their numbers. The seed decides the shape of the
/// keys, and the size of each value.
///
/// @param valueBytes the average size of a value
record Keys(String prefix, int count, int valueBytes, long seed) {
  private static final int KEYS_PER_NAMESPACE = 100;
  private static final int MAX_WORD_LENGTH = 12;

  ByteString key(int number) {
    int namespace = number / KEYS_PER_NAMESPACE;
    return ByteString.copyFromUtf8(
        prefix
            + digits(namespace)
            + "-"
            + word(~namespace)
            + "/"
            + digits(number)
            + "-"
            + word(number));
  }

  private static String digits(int number) {
    return Integer.toString(100_000_000 + number).substring(1);
  }

  private String word(int salt) {
    SplittableRandom random = new SplittableRandom(seed + salt);
    return Long.toString(random.nextLong(1L << 62, Long.MAX_VALUE), 36)
        .substring(1, random.nextInt(3, MAX_WORD_LENGTH));
  }

  ByteString anyKey(RandomGenerator random) {
    return key(random.nextInt(count));
  }

  /// A key always gets the same value, so two servers agree however often they have written it.
  PutRequest.Builder put(int number) {
    SplittableRandom random = new SplittableRandom(seed ^ number);
    int size = random.nextInt(valueBytes * 2 / 3, valueBytes * 4 / 3);
    return PutRequest.newBuilder()
        .setKey(key(number))
        .setValue(ValueGenerator.random(size).next(random));
  }

  ByteString first() {
    return ByteString.copyFromUtf8(prefix);
  }

  /// The prefix ends in a slash, which the digit 0 follows.
  ByteString end() {
    return ByteString.copyFromUtf8(prefix.substring(0, prefix.length() - 1) + "0");
  }

  RangeRequest.Builder all() {
    return RangeRequest.newBuilder().setKey(first()).setRangeEnd(end());
  }

  /// Returns a range of `size` keys, or of all if there are fewer.
  RangeRequest.Builder anyRange(int size, RandomGenerator random) {
    int start = random.nextInt(Math.max(0, count - size) + 1);
    return RangeRequest.newBuilder().setKey(key(start)).setRangeEnd(key(start + size));
  }
}
