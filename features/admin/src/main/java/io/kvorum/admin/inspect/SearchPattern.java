package io.kvorum.admin.inspect;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.admin.Excerpt;
import io.kvorum.proto.admin.SearchRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/// A compiled search pattern (spec/admin.md §3.4).
///
/// RE2/J matches in time proportional to the length of the text times the size of the program, but
/// it limits neither, and a short pattern can compile to billions of instructions. This class
/// bounds the [size and depth][PatternCost] before compiling, and the time while matching.
final class SearchPattern {
  private static final int MAX_PATTERN_BYTES = 1024;

  /// The largest program that is compiled. The heap that each search is charged, and the worst-case
  /// time for each character, grow with it. A much smaller limit would reject ordinary patterns
  /// that have counted repetitions.
  private static final int MAX_INSTRUCTIONS = 2000;

  /// The deepest recursion that is allowed. It is less than half of the depth at which RE2/J can
  /// overflow a stack of 512 KiB.
  private static final int MAX_DEPTH = 400;

  /// The estimated heap for each instruction, including the matcher's state for it.
  private static final long INSTRUCTION_BYTES = 128;

  /// The estimated heap for each byte of a regular expression. It is large because RE2/J copies the
  /// table of a Unicode class, such as `\pL`, for each use.
  private static final long CLASS_BYTES = 2 << 10;

  /// The time for matching one key or value, after which it is given up. A step cannot end in the
  /// middle of a value, so this bounds how long it occupies a thread of the bulk pool. A much
  /// shorter time would spoil ordinary searches of large values on a busy machine.
  private static final Duration MAX_MATCH_TIME = Duration.ofSeconds(1);

  private static final int CHARS_PER_CLOCK_READ = 1024;

  private static final int CONTEXT_CHARS = 40;
  private static final int MAX_MATCH_CHARS = 80;

  private final Pattern pattern;
  private final LongSupplier nanoClock;

  /// Compiles the pattern of a request, which is too slow for an event loop.
  ///
  /// @throws StatusRuntimeException if the pattern is invalid or too large
  SearchPattern(SearchRequest request, LongSupplier nanoClock) {
    int size = request.getPatternBytes().size();
    if (size == 0 || size > MAX_PATTERN_BYTES) {
      throw StoreScan.invalid("the pattern must have 1 to " + MAX_PATTERN_BYTES + " bytes");
    }
    String regex = request.getRegex() ? request.getPattern() : Pattern.quote(request.getPattern());
    int flags = Pattern.MULTILINE | (request.getIgnoreCase() ? Pattern.CASE_INSENSITIVE : 0);
    this.pattern = compile(regex, flags);
    this.nanoClock = nanoClock;
  }

  /// Estimates the heap for a compiled pattern and its matcher, without compiling it.
  static long heapBytes(SearchRequest request) {
    int size = Math.min(request.getPatternBytes().size(), MAX_PATTERN_BYTES);
    return MAX_INSTRUCTIONS * INSTRUCTION_BYTES + (request.getRegex() ? size * CLASS_BYTES : 0);
  }

  private static Pattern compile(String regex, int flags) {
    PatternCost cost = PatternCost.of(regex);
    if (cost.instructions() > MAX_INSTRUCTIONS || cost.depth() > MAX_DEPTH) {
      throw StoreScan.invalid(
          "the pattern is too complex; use fewer or smaller counted repetitions");
    }
    try {
      return Pattern.compile(regex, flags);
    } catch (PatternSyntaxException e) {
      // When RE2/J quotes the whole pattern, it prepends the flags.
      String culprit = e.getPattern().endsWith(regex) ? regex : e.getPattern();
      throw StoreScan.invalid(
          "the pattern is not valid RE2 syntax: %s: `%s`".formatted(e.getDescription(), culprit));
    }
  }

  /// Returns the first match, with some of the text on the same line.
  ///
  /// @throws MatchTimeoutException if matching takes too long
  Optional<Excerpt> find(String text) {
    Matcher matcher = pattern.matcher(new TimedText(text));
    return matcher.find()
        ? Optional.of(excerpt(text, matcher.start(), matcher.end()))
        : Optional.empty();
  }

  private static Excerpt excerpt(String text, int start, int end) {
    int shownEnd = boundary(text, Math.min(end, start + MAX_MATCH_CHARS));
    String before = text.substring(boundary(text, Math.max(0, start - CONTEXT_CHARS)), start);
    String after = text.substring(shownEnd, boundary(text, shownEnd + CONTEXT_CHARS));
    return Excerpt.newBuilder()
        .setBefore(printable(before.substring(before.lastIndexOf('\n') + 1)))
        .setMatch(printable(text.substring(start, shownEnd)))
        .setAfter(shownEnd < end ? "" : printable(after.lines().findFirst().orElse("")))
        .build();
  }

  /// Returns the last index up to `index` that does not split a surrogate pair.
  private static int boundary(String text, int index) {
    if (index >= text.length()) {
      return text.length();
    }
    return Character.isLowSurrogate(text.charAt(index)) ? index - 1 : index;
  }

  /// Replaces control characters, which a terminal would interpret.
  private static String printable(String text) {
    char[] chars = text.toCharArray();
    for (int i = 0; i < chars.length; i++) {
      if (Character.isISOControl(chars[i])) {
        chars[i] = Character.isWhitespace(chars[i]) ? ' ' : '\uFFFD';
      }
    }
    return new String(chars);
  }

  /// Matching one text has taken too long. The pattern can still be used for others.
  static final class MatchTimeoutException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /// Text that stops a match by throwing, because RE2/J cannot be interrupted in any other way.
  private final class TimedText implements CharSequence {
    private final String text;
    private final long startNanos = nanoClock.getAsLong();
    private int reads;

    TimedText(String text) {
      this.text = text;
    }

    @Override
    public char charAt(int index) {
      if (++reads % CHARS_PER_CLOCK_READ == 0
          && nanoClock.getAsLong() - startNanos > MAX_MATCH_TIME.toNanos()) {
        throw new MatchTimeoutException();
      }
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
