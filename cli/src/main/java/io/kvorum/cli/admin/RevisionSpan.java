package io.kvorum.cli.admin;

import io.kvorum.cli.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Consecutive revisions, written as `17` or `17..23`. Both ends are included.
record RevisionSpan(long first, long last) {
  private static final Pattern SYNTAX = Pattern.compile("([0-9]{1,18})(?:\\.\\.([0-9]{1,18}))?");

  /// @throws CommandException if the text is invalid
  private static RevisionSpan parse(String text) {
    Matcher numbers = SYNTAX.matcher(text);
    if (numbers.matches()) {
      long first = Long.parseLong(numbers.group(1));
      long last = numbers.group(2) == null ? first : Long.parseLong(numbers.group(2));
      if (first > 1 && last >= first) { // revision 1 is the empty store
        return new RevisionSpan(first, last);
      }
    }
    throw CommandException.badArguments(
        "'%s' is not the revision of a change (17) or a range of them (17..23)"
            .formatted(Escaping.text(text)));
  }

  /// Parses spans that are separated by commas, in ascending order.
  static List<RevisionSpan> parseList(String text) {
    List<RevisionSpan> spans = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      RevisionSpan span = parse(part);
      if (!spans.isEmpty() && span.first() <= spans.getLast().last()) {
        throw CommandException.badArguments("the revisions must be in ascending order");
      }
      spans.add(span);
    }
    return spans;
  }

  /// Returns whether `text` has the syntax that [#parseList] expects.
  static boolean resemblesList(String text) {
    return Stream.of(text.split(",", -1)).allMatch(SYNTAX.asMatchPredicate());
  }

  /// Formats ascending revisions for [#parseList].
  static String formatList(List<Long> revisions) {
    List<RevisionSpan> spans = new ArrayList<>();
    for (long revision : revisions) {
      boolean isNext = !spans.isEmpty() && spans.getLast().last() == revision - 1;
      spans.add(new RevisionSpan(isNext ? spans.removeLast().first() : revision, revision));
    }
    return spans.stream().map(RevisionSpan::toString).collect(Collectors.joining(","));
  }

  @Override
  public String toString() {
    return first == last ? Long.toString(first) : first + ".." + last;
  }
}
