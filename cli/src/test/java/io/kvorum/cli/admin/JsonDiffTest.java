package io.kvorum.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class JsonDiffTest {
  private static final String RESOURCE =
      """
      {"metadata":{"managedFields":[{"manager":"kubectl","time":"%s"},{"manager":"helm"}]},"n":%d}
      """;

  @Test
  void oneLineJson_memberChanged_showsItOnItsOwnLine() {
    assertThat(JsonDiff.hunks("{\"a\":[],\"b\":1.10}", "{\"a\":[],\"b\":1.1}", false))
        .containsExactly(
            "@@ -1,4 +1,4 @@", " {", "   \"a\": [],", "-  \"b\": 1.10", "+  \"b\": 1.1", " }");
  }

  @Test
  void oneLineJson_reformatted_hasNoHunks() {
    assertThat(JsonDiff.hunks("{\"a\":[3]}", "{\n\t\"a\" : [ 3 ]\n}\n", false)).isEmpty();
  }

  @Test
  void managedFields_changed_areFoldedOnlyInKubernetesObjects() {
    String before = RESOURCE.formatted("14:05", 3);
    String after = RESOURCE.formatted("14:07", 0);

    assertThat(JsonDiff.hunks(before, after, true))
        .contains("     \"managedFields\": \"<managed by helm, kubectl>\"", "+  \"n\": 0")
        .noneMatch(line -> line.contains("time"));
    assertThat(JsonDiff.hunks(before, after, false)).contains("+        \"time\": \"14:07\"");
  }

  @Test
  void textThatCannotBeIndented_compared_isLeftAsItIs() {
    String expands = "[".repeat(900) + "0,".repeat(100_000) + "0" + "]".repeat(900);
    String cutOff = RESOURCE.substring(0, RESOURCE.indexOf(",\"time"));

    for (String text : List.of("17", " ", "{\"a\":", "{} {}", "[".repeat(5_000), cutOff, expands)) {
      assertThat(JsonDiff.hunks("[3]", text, true))
          .containsExactly("@@ -1,1 +1,1 @@", "-[3]", "+" + text);
    }
  }
}
