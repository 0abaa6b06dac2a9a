package io.kvorum.cli.ctl.flag;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlagSyntaxTest {
  private static final List<Flag> FLAGS =
      List.of(
          Flag.toggle("prefix", ""),
          Flag.toggle("interactive", "").withLetter('i'),
          Flag.number("limit", 7, ""),
          Flag.text("write-out", "simple", "").withLetter('w'),
          new Flag("endpoints", (char) 0, Flag.Kind.LIST, "here", ""));

  private static Given parse(String... words) {
    return FlagSyntax.parse(List.of(words), FLAGS);
  }

  @Test
  void flagsAmongWords_parsed_areToldApart() {
    Given given = parse("a", "--prefix", "true", "--limit=3", "-wjson", "-i", "-", "b");

    assertThat(given.words()).containsExactly("a", "true", "-", "b");
    assertThat(given.isOn("prefix")).isTrue();
    assertThat(given.isOn("interactive")).isTrue();
    assertThat(given.number("limit")).isEqualTo(3);
    assertThat(given.text("write-out")).isEqualTo("json");
    assertThat(given.dashes()).isEmpty();
  }

  @Test
  void wordsAfterTwoDashes_parsed_areNoFlags() {
    Given given = parse("a", "--prefix=false", "--", "--limit", "9");

    assertThat(given.words()).containsExactly("a", "--limit", "9");
    assertThat(given.dashes()).isEqualTo(OptionalInt.of(1));
    assertThat(given.isOn("prefix")).isFalse();
    assertThat(given.number("limit")).isEqualTo(7);
  }

  @Test
  void listGivenTwice_parsed_addsUp() {
    assertThat(parse().text("endpoints")).isEqualTo("here");
    assertThat(parse("--endpoints=a,b", "--endpoints", "c").text("endpoints")).isEqualTo("a,b,c");
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      delimiter = '|',
      value = {
        "--limi | unknown flag: --limi",
        "-x | unknown shorthand flag: 'x' in -x",
        "--limit | flag needs an argument: --limit",
        "-w | flag needs an argument: 'w' in -w",
        "--=3 | bad flag syntax: --=3",
        "--limit=x | invalid argument \"x\" for \"--limit\" flag: strconv.ParseInt: parsing \"x\": invalid syntax",
        "-i=x | invalid argument \"x\" for \"-i, --interactive\" flag: strconv.ParseBool: parsing \"x\": invalid syntax"
      })
  void unfitFlag_parsed_isRefusedInTheWordsOfEtcdctl(String word, String message) {
    assertThatThrownBy(() -> parse(word)).hasMessage(message);
  }

  @Test
  void valueOfAFlag_searchedForTheFirstWord_isPassedOver() {
    assertThat(FlagSyntax.firstWord(List.of("-w", "json", "--prefix", "get"), FLAGS)).isEqualTo(3);
    assertThat(FlagSyntax.firstWord(List.of("--unknown", "get", "a"), FLAGS)).isEqualTo(2);
    assertThat(FlagSyntax.firstWord(List.of("--prefix", "--", "get"), FLAGS)).isEqualTo(-1);
  }
}
