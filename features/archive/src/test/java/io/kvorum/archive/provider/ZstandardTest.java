package io.kvorum.archive.provider;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class ZstandardTest {
  private static final byte[] TEXT = "/registry/pods/default/web".repeat(50_000).getBytes(UTF_8);

  @Test
  void repetitiveInput_compressed_shrinksAndIsRestored() throws IOException {
    byte[] compressed = compress(TEXT);

    assertThat(compressed).startsWith(0x28, 0xb5, 0x2f, 0xfd).hasSizeLessThan(TEXT.length / 10);
    assertThat(decompress(compressed)).isEqualTo(TEXT);
  }

  @Test
  void truncatedOrUncompressedInput_decompressed_fails() throws IOException {
    byte[] compressed = compress(TEXT);

    assertThatIOException()
        .isThrownBy(() -> decompress(Arrays.copyOf(compressed, compressed.length - 1)));
    assertThatIOException().isThrownBy(() -> decompress(TEXT));
  }

  private static byte[] compress(byte[] bytes) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (OutputStream out = new Zstandard().compress(compressed)) {
      out.write(bytes);
    }
    return compressed.toByteArray();
  }

  private static byte[] decompress(byte[] bytes) throws IOException {
    try (InputStream in = new Zstandard().decompress(new ByteArrayInputStream(bytes))) {
      return in.readAllBytes();
    }
  }
}
