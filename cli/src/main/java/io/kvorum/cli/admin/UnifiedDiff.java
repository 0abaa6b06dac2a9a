package io.kvorum.cli.admin;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.DiffAlgorithmListener;
import com.github.difflib.patch.Patch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;

/// Compares two texts line by line.
///
/// Myers' algorithm takes time proportional to the number of lines times the number of edits. Past
/// a limit on either, the result is one hunk that replaces every line.
final class UnifiedDiff {
  static final int MAX_EDITS = 2_000;
  private static final int MAX_LINES = 100_000;
  private static final int CONTEXT_LINES = 3;
  private static final int FILE_HEADER_LINES = 2;

  private UnifiedDiff() {}

  /// Returns the lines of the hunks, which are not escaped.
  static List<String> hunks(String from, String to) {
    // Most values lack a final newline, so it is shown (as an empty line) only if it has changed.
    boolean showsFinalNewline =
        !from.isEmpty() && !to.isEmpty() && from.endsWith("\n") != to.endsWith("\n");
    List<String> before = lines(from, showsFinalNewline);
    List<String> after = lines(to, showsFinalNewline);
    if (from.equals(to)) {
      return List.of();
    }
    if (before.isEmpty() || after.isEmpty() || before.size() + after.size() > MAX_LINES) {
      return replaceAll(before, after);
    }
    try {
      Patch<String> patch = DiffUtils.diff(before, after, new EditLimit());
      List<String> diff =
          UnifiedDiffUtils.generateUnifiedDiff("", "", before, patch, CONTEXT_LINES);
      return diff.subList(FILE_HEADER_LINES, diff.size());
    } catch (CancellationException _) {
      return replaceAll(before, after);
    }
  }

  private static List<String> lines(String text, boolean showsFinalNewline) {
    List<String> lines = List.of(text.split("\n", -1));
    return lines.getLast().isEmpty() && !showsFinalNewline
        ? lines.subList(0, lines.size() - 1)
        : lines;
  }

  private static List<String> replaceAll(List<String> before, List<String> after) {
    List<String> hunk = new ArrayList<>();
    hunk.add("@@ -" + range(before) + " +" + range(after) + " @@");
    before.forEach(line -> hunk.add("-" + line));
    after.forEach(line -> hunk.add("+" + line));
    return hunk;
  }

  private static String range(List<String> lines) {
    return lines.isEmpty() ? "0,0" : "1," + lines.size();
  }

  /// Cancels the algorithm, which takes one step per edit.
  private static final class EditLimit implements DiffAlgorithmListener {
    @Override
    public void diffStart() {}

    @Override
    public void diffStep(int edits, int maxEdits) {
      if (edits > MAX_EDITS) {
        throw new CancellationException();
      }
    }

    @Override
    public void diffEnd() {}
  }
}
