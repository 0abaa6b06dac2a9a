package io.kvorum.client;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/// Strict UTF-8. Replacing malformed input would corrupt a value that is read and written back.
///
/// [String]'s own conversions are much cheaper than the strict ones, so the latter run only to
/// validate input that might have been replaced.
enum Utf8Codec implements Codec<String> {
  INSTANCE;

  private static final char REPLACEMENT_CHARACTER = 0xFFFD;

  @Override
  public byte[] encode(String value) throws CharacterCodingException {
    byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
    if (hasSurrogate(value)) {
      StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(value));
    }
    return bytes;
  }

  @Override
  public String decode(byte[] bytes) throws CharacterCodingException {
    String value = new String(bytes, StandardCharsets.UTF_8);
    if (value.indexOf(REPLACEMENT_CHARACTER) >= 0) {
      StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes));
    }
    return value;
  }

  private static boolean hasSurrogate(String value) {
    for (int i = 0; i < value.length(); i++) {
      if (Character.isSurrogate(value.charAt(i))) {
        return true;
      }
    }
    return false;
  }
}
