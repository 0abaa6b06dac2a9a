package io.kvorum.archive.provider;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AgeKeysTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"\uFEFF", "\uFEFF# created in Zürich\r\n"})
  void identityFileWithAByteOrderMark_read_hasItsKey(String start) throws Exception {
    byte[] key = new X25519KeyPairGenerator().generateKeyPair().getPrivate().getEncoded();
    Path file = Files.writeString(directory.resolve("key.txt"), start + new String(key, UTF_8));

    assertThatCode(() -> AgeKeys.decryptWith(List.of(file))).doesNotThrowAnyException();
  }

  @Test
  void identityFileInUtf16_read_namesTheEncoding() throws Exception {
    Path file = Files.writeString(directory.resolve("key.txt"), "# a comment\n", UTF_16);

    assertThatThrownBy(() -> AgeKeys.decryptWith(List.of(file)))
        .hasMessageStartingWith(file + ": line 1: the text is not valid UTF-8");
  }

  @Test
  void identityFileWithAnotherLine_read_namesTheFileAndTheLine() throws Exception {
    Path file = Files.writeString(directory.resolve("key.txt"), "# a comment\nsecret\n");

    assertThatThrownBy(() -> AgeKeys.decryptWith(List.of(file)))
        .hasMessage(file + ": line 2 is not a private age key");
  }
}
