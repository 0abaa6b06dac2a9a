package io.kvorum.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SectorsTest {
  private static final int PAGE = Sectors.PAGE_BYTES;
  private static final int SALT = 7;

  private final ByteBuffer contents = ByteBuffer.allocate(200 * PAGE + Sectors.BYTES);
  private final BitSet cachedPages = new BitSet();

  /// A file whose pages must each be written whole before a part of them is.
  private final LogFile file =
      (LogFile)
          Proxy.newProxyInstance(
              LogFile.class.getClassLoader(),
              new Class<?>[] {LogFile.class},
              (_, method, arguments) -> {
                ByteBuffer buffer = (ByteBuffer) arguments[0];
                int from = Math.toIntExact((long) arguments[1]);
                if (method.getName().startsWith("write")) {
                  write(buffer, from);
                } else {
                  buffer.put(contents.slice(from, buffer.remaining()));
                }
                return null;
              });

  private void write(ByteBuffer buffer, int from) {
    int end = from + buffer.remaining();
    assertThat(from % PAGE == 0 || cachedPages.get(from / PAGE)).as("start %d", from).isTrue();
    assertThat(end % PAGE == 0 || cachedPages.get(end / PAGE) || end == contents.capacity())
        .as("end %d", end)
        .isTrue();
    cachedPages.set(from / PAGE, Math.ceilDiv(end, PAGE));
    contents.position(from).put(buffer);
  }

  @Test
  void recycledFile_appendsOfAnySize_needNoPageFromTheDisk() throws IOException {
    SplittableRandom random = new SplittableRandom(Long.getLong("kvorum.seed", 1));
    byte[] data = new byte[(int) Sectors.dataBytes(contents.capacity())];
    random.nextBytes(data);
    ByteBuffer scratch = ByteBuffer.allocate(2 * PAGE);

    for (int offset = 0; offset < data.length; ) {
      int bytes = Math.min(data.length - offset, 8 * random.nextInt(1, 2 << random.nextInt(12)));
      Sectors.write(
          file, contents.capacity(), SALT, offset, ByteBuffer.wrap(data, offset, bytes), scratch);
      offset += bytes;
    }

    int sectors = contents.capacity() / Sectors.BYTES;
    ByteBuffer read = Sectors.read(file, SALT, 0, sectors, new byte[contents.capacity()]);
    assertThat(read.rewind()).isEqualTo(ByteBuffer.wrap(data));
  }
}
