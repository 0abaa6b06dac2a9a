package io.kvorum.cli.admin;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UnifiedDiffTest {
  private static String numberedLines(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i + "\n").collect(joining());
  }

  @Test
  void longText_oneLineChanged_showsOnlyItsContext() {
    String text = numberedLines("a", 10_000);

    assertThat(UnifiedDiff.hunks(text, text.replace("a5000\n", "b\n")))
        .containsExactly(
            "@@ -4998,7 +4998,7 @@",
            " a4997",
            " a4998",
            " a4999",
            "-a5000",
            "+b",
            " a5001",
            " a5002",
            " a5003");
  }

  @Test
  void emptyText_compared_addsOrRemovesEveryLine() {
    assertThat(UnifiedDiff.hunks("", "a\nb")).containsExactly("@@ -0,0 +1,2 @@", "+a", "+b");
    assertThat(UnifiedDiff.hunks("a\n", "")).containsExactly("@@ -1,1 +0,0 @@", "-a");
  }

  @Test
  void finalNewline_added_isShown() {
    assertThat(UnifiedDiff.hunks("a", "a\n")).containsExactly("@@ -1,1 +1,2 @@", " a", "+");
  }

  @Test
  void tooManyEdits_compared_replacesEveryLine() {
    List<String> hunks =
        UnifiedDiff.hunks(
            "same\n" + numberedLines("a", UnifiedDiff.MAX_EDITS),
            "same\n" + numberedLines("b", UnifiedDiff.MAX_EDITS));

    assertThat(hunks).contains("-same", "+same").hasSize(2 * UnifiedDiff.MAX_EDITS + 3);
  }
}
