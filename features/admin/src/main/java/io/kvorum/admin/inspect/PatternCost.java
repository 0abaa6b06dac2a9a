package io.kvorum.admin.inspect;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Upper bounds on the heap and the stack that RE2/J needs for a regular expression.
///
/// RE2/J expands counted repetitions, so `x{0,3}` becomes `(x(x(x)?)?)?`. Its compiler recurses
/// into that tree, and its matcher recurses along instructions that consume no input. It limits
/// neither the size nor the depth, so a short pattern can exhaust the heap or the stack. It does
/// not expose its parser either, so the cost has to be computed here, before the pattern is
/// compiled.
///
/// [#of] reads the pattern's tokens from left to right, with a stack of the open groups:
///
/// - A character or a character class costs one instruction.
/// - An anchor, a branch, or a capture also costs a level of depth, because it consumes no input.
/// - The cost of a sequence or of alternatives is the sum of the parts. That overstates the depth,
///   which is safe.
/// - A counted repetition multiplies the cost of the item before it.
///
/// For example, `x{100}` costs a little over 100 instructions, and `(x{100}){100}` over 10,000,
/// although it has only 13 characters. The result for a malformed pattern is arbitrary, because
/// RE2/J rejects it before it expands anything.
///
/// @param instructions the size of the program, a `double` so that it cannot overflow
/// @param depth the levels of recursion, each of which takes about two stack frames
record PatternCost(double instructions, double depth) {
  private static final PatternCost NOTHING = new PatternCost(0, 0);
  private static final PatternCost CHARACTER = new PatternCost(1, 0);

  /// An instruction that consumes no input, such as a branch or an anchor.
  private static final PatternCost EPSILON = new PatternCost(1, 1);

  /// RE2/J rejects a larger count as a syntax error.
  private static final int MAX_COUNT = 1000;

  private static final String NAMED_CLASS = "\\[:\\^?[a-z]+:\\]";
  private static final String CLASS_ESCAPE = "\\\\[pP](?:\\{[^}]*+\\}|.)|\\\\[dDsSwW]";
  private static final String LITERAL =
      "(?:\\\\x\\{[^}]*+\\}|\\\\x\\p{XDigit}{2}|\\\\[0-7]{1,3}|\\\\.|.)";
  private static final String CLASS_ITEM =
      "(?>%s|%s|%s(?:-(?!\\])%3$s)?)".formatted(NAMED_CLASS, CLASS_ESCAPE, LITERAL);

  /// Matches one token of RE2's syntax. A whole character class is one token, so the brackets and
  /// operators inside it are not mistaken for those of the pattern.
  private static final Pattern TOKEN =
      Pattern.compile(
          String.join(
              "|",
              "\\\\Q(?<quoted>.*?)(?:\\\\E|\\z)",
              "(?<flags>\\(\\?[imsU-]*+\\))",
              "(?<open>\\((?:\\?[imsU-]*+:|\\?P?<\\w*+>)?)",
              "(?<operator>[*+?])\\??",
              "\\{(?<min>\\d++)(?:,(?<max>\\d*+))?\\}\\??",
              "(?<anchor>[$^]|\\\\[AbBz])",
              "\\[\\^?+%s(?:(?!\\])%1$s)*+\\]".formatted(CLASS_ITEM),
              CLASS_ESCAPE,
              LITERAL),
          Pattern.DOTALL);

  static PatternCost of(String regex) {
    Deque<Group> enclosing = new ArrayDeque<>();
    Group group = new Group(0);
    Matcher token = TOKEN.matcher(regex);
    while (token.find()) {
      if (token.group("quoted") != null) {
        for (int i = token.start("quoted"); i < token.end("quoted"); i++) {
          group.add(CHARACTER);
        }
      } else if (token.group("open") != null) {
        enclosing.push(group);
        group = new Group(token.end());
      } else if (token.group().equals(")") && !enclosing.isEmpty()) {
        PatternCost content = group.close(token.start());
        group = enclosing.pop();
        group.add(content);
      } else if (token.group().equals("|")) {
        group.endAlternative(token.start());
      } else if (token.group("operator") != null) {
        group.last = group.last.plus(EPSILON.times(token.group("operator").equals("*") ? 2 : 1));
      } else if (token.group("min") != null) {
        group.last = group.last.repeat(token);
      } else if (token.group("flags") == null) { // in `x(?i){3}`, the count applies to x
        group.add(token.group("anchor") != null ? EPSILON : CHARACTER);
      }
    }
    PatternCost total = group.close(regex.length());
    for (Group unclosed : enclosing) {
      total = total.plus(unclosed.close(regex.length()));
    }
    return total;
  }

  /// Returns the cost of this item when it is followed by `{n}`, `{n,}`, or `{n,m}`. Each copy
  /// beyond the minimum is optional, and needs a branch.
  private PatternCost repeat(Matcher counts) {
    double min = count(counts.group("min"));
    String maxDigits = counts.group("max");
    if (maxDigits != null && maxDigits.isEmpty()) {
      return times(Math.max(1, min)).plus(EPSILON.times(2));
    }
    double max = maxDigits == null ? min : Math.max(min, count(maxDigits));
    // RE2/J reads a count with leading zeros as literal text, so allow for its characters too.
    return times(Math.max(1, max))
        .plus(EPSILON.times(Math.max(1, max - min)))
        .plus(CHARACTER.times(counts.group().length()));
  }

  private static double count(String digits) {
    return Math.min(Double.parseDouble(digits), MAX_COUNT);
  }

  private PatternCost plus(PatternCost other) {
    return new PatternCost(instructions + other.instructions, depth + other.depth);
  }

  private PatternCost times(double count) {
    return new PatternCost(instructions * count, depth * count);
  }

  /// The part of a group, or of the whole pattern, that has been read so far.
  private static final class Group {
    private PatternCost preceding = NOTHING;
    private PatternCost last = NOTHING; // what a repetition would apply to
    private int alternativeStart;
    private int previousAlternativeLength;

    /// An upper bound on the prefix that two adjacent alternatives share. RE2/J's parser factors
    /// out such a prefix, which can add a level of recursion for each character.
    private int maxCommonPrefix;

    Group(int start) {
      this.alternativeStart = start;
    }

    void add(PatternCost item) {
      preceding = preceding.plus(last);
      last = item;
    }

    void endAlternative(int end) {
      int length = end - alternativeStart;
      maxCommonPrefix = Math.max(maxCommonPrefix, Math.min(length, previousAlternativeLength));
      previousAlternativeLength = length;
      alternativeStart = end + 1;
      add(new PatternCost(2, 1)); // a branch or a capture, and a no-op if the alternative is empty
      add(NOTHING);
    }

    PatternCost close(int end) {
      endAlternative(end);
      return preceding.plus(EPSILON).plus(new PatternCost(0, maxCommonPrefix));
    }
  }
}
