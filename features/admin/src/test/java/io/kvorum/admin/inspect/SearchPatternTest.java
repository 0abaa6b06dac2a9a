package io.kvorum.admin.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.proto.admin.SearchRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SearchPatternTest {
  private static SearchRequest.Builder literal(String pattern) {
    return SearchRequest.newBuilder().setPattern(pattern);
  }

  private static SearchRequest.Builder regex(String pattern) {
    return literal(pattern).setRegex(true);
  }

  private static String find(SearchRequest.Builder request, String text) {
    return new SearchPattern(request.build(), () -> 0)
        .find(text)
        .map(found -> found.getBefore() + "[" + found.getMatch() + "]" + found.getAfter())
        .orElse("no match");
  }

  @Test
  void literal_withMetacharacters_matchesOnlyItself() {
    assertThat(find(literal("a.c{9}("), "abc{9}( a.c{9}(!")).isEqualTo("abc{9}( [a.c{9}(]!");
    assertThat(find(literal("é"), "É")).isEqualTo("no match");
    assertThat(find(literal("é").setIgnoreCase(true), "É")).isEqualTo("[É]");
    assertThat(find(literal("(".repeat(1024)), "(")).isEqualTo("no match");
  }

  @Test
  void regex_withAnchors_matchesLines() {
    assertThat(find(regex("^b+$"), "abb\nbbb\nc")).isEqualTo("[bbb]");
    assertThat(find(regex("(\\d{1,3}\\.){3}\\d{1,3}"), "ip=10.0.0.17;"))
        .isEqualTo("ip=[10.0.0.17];");
  }

  @Test
  void excerpt_ofLongOrBinaryText_isShortAndPrintable() {
    assertThat(find(literal("x"), "😀".repeat(30) + "-x-" + "😀".repeat(30)))
        .isEqualTo("😀".repeat(20) + "-[x]-" + "😀".repeat(19));
    assertThat(find(regex("x+"), "x".repeat(500) + "y")).isEqualTo("[" + "x".repeat(80) + "]");
    assertThat(find(regex("a\\sb"), "\33[2Ja\nb\0")).isEqualTo("\uFFFD[2J[a b]\uFFFD");
  }

  @Test
  void invalidPattern_compiled_saysWhy() {
    assertThatThrownBy(() -> find(regex("a(b"), ""))
        .hasMessage(
            "INVALID_ARGUMENT: kvorum: the pattern is not valid RE2 syntax: missing closing ):"
                + " `a(b`");
    assertThatThrownBy(() -> find(literal(""), "")).hasMessageContaining("1 to 1024 bytes");
    assertThatThrownBy(() -> find(literal("é".repeat(513)), ""))
        .hasMessageContaining("1 to 1024 bytes");
  }

  @Test
  void patternWithHugeProgram_compiled_isRejected() {
    for (String pattern :
        List.of(
            "(((a{1000}){1000}){1000}){1000}",
            "(((a{1,1000}){1000,}){0,1000}){1000}",
            "a{1000}(?i){1000}(?i){1000}(?i){1000}",
            "a{1000}\\Q\\E{1000}\\Q\\E{1000}\\Q\\E{1000}",
            "(".repeat(100) + "a" + "){2}".repeat(100),
            "a{1000}b{1000}c{1000}")) {
      assertThatThrownBy(() -> find(regex(pattern), ""), pattern)
          .hasMessageContaining("too complex");
    }
  }

  @Test
  void bracesThatAreNotRepetitions_compiled_costNothing() {
    for (String pattern :
        List.of("\\x{1000}{3}|a", "[]{0,999}a]", "\\Q{0,999}\\E|a", "[[:alpha:]{0,999}]")) {
      assertThat(find(regex(pattern), "a")).as(pattern).isEqualTo("[a]");
    }
  }

  @Test
  void deepestPatterns_onTheStackOfAMember_doNotOverflowIt() throws Exception {
    FutureTask<?> task =
        new FutureTask<>(() -> {
          for (String pattern :
              List.of(
                  "(".repeat(199) + "a" + ")".repeat(199),
                  "(){190}a",
                  "\\b{200}^{190}a",
                  "a{0,398}",
                  ".".repeat(390) + "b|" + ".".repeat(390) + "c|a")) {
            assertThat(find(regex(pattern), "a")).as(pattern).isEqualTo("[a]");
          }
          for (String pattern :
              List.of(
                  "(a{0,1000}){0,90}",
                  ".{0,850}",
                  "(".repeat(511) + "a" + ")".repeat(511),
                  "(){660}a",
                  "\\b{1000}^{990}a",
                  "(a?){600}",
                  "[+-[:alpha:].{0,850}]",
                  ".".repeat(510) + "b|" + ".".repeat(510) + "c",
                  "(".repeat(200) + "a{0,1000}" + ")*".repeat(200) + "(?i){0,60}")) {
            assertThatThrownBy(() -> find(regex(pattern), "a"), pattern)
                .hasMessageContaining("too complex");
          }
          return true;
        });

    Thread.ofPlatform().stackSize(512 << 10).start(task);

    assertThat(task.get()).isEqualTo(true);
  }

  @Test
  void match_takesTooLong_isAbandoned() {
    for (SearchRequest.Builder request : List.of(regex("[ab]*c"), literal("aaac"))) {
      AtomicLong nanos = new AtomicLong();
      SearchPattern pattern =
          new SearchPattern(
              request.build(), () -> nanos.addAndGet(Duration.ofMillis(100).toNanos()));

      assertThat(pattern.find("a".repeat(1_000))).isEmpty();
      assertThatThrownBy(() -> pattern.find("a".repeat(100_000)))
          .isInstanceOf(SearchPattern.MatchTimeoutException.class);
    }
  }
}
