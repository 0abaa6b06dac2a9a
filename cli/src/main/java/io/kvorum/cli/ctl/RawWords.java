package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.ctl.golang.Utf8;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Reads the words of the command line as the bytes that the process received.
///
/// Java decodes arguments with the charset of the locale. Without a locale, as in most containers,
/// it replaces every byte above 0x7F by `?`. Linux keeps the original bytes in a file.
final class RawWords {
  private static final String COMMAND_LINE = "/proc/self/cmdline";

  private RawWords() {}

  static List<String> of(String[] arguments) {
    List<String> words = List.of(arguments);
    return words.stream().allMatch(RawWords::isCertain) ? words : original(words);
  }

  private static boolean isCertain(String word) {
    return word.chars().allMatch(character -> character < 0x80 && character != '?');
  }

  private static List<String> original(List<String> decoded) {
    try (InputStream file = new FileInputStream(COMMAND_LINE)) {
      String all = new String(file.readAllBytes(), StandardCharsets.ISO_8859_1);
      List<String> words = List.of(all.split("\0", -1));
      int end = words.size() - 1; // the last element is the empty text after the last zero byte
      return new ArrayList<>(words.subList(end - decoded.size(), end));
    } catch (IOException e) {
      return decoded.stream().map(Utf8::encode).toList();
    }
  }

  static ByteString bytes(String word) {
    return ByteString.copyFrom(word, StandardCharsets.ISO_8859_1);
  }
}
