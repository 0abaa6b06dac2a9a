package io.kvorum.mvcc;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class KeyOrderTest {
  private final SplittableRandom random = new SplittableRandom(7);

  @Test
  void keysWithCommonPrefix_compared_areInUnsignedByteOrder() {
    for (int round = 0; round < 20_000; round++) {
      ByteString start = bytes(random.nextInt(40));
      ByteString left = start.concat(bytes(random.nextInt(3)));
      ByteString right = start.concat(bytes(random.nextInt(3)));

      assertThat(Integer.signum(KEY_ORDER.compare(left, right)))
          .as("%s and %s", left, right)
          .isEqualTo(
              Integer.signum(Arrays.compareUnsigned(left.toByteArray(), right.toByteArray())));
    }
  }

  private ByteString bytes(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
