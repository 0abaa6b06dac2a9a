package io.kvorum.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.Setting;
import io.kvorum.server.config.Setting.Policy;
import io.kvorum.server.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// Checks that the server's help and the tables in reference/flags.md match [Settings].
class FlagTableTest {
  private static final Path PAGE = Path.of("..", "docs", "reference", "flags.md");

  /// The regenerated document. If the test fails, copy it to `docs/reference`.
  private static final Path GENERATED = Path.of("target", "flags.md");

  @Test
  void referenceTables_comparedWithFlags_match() throws IOException {
    String page = Files.readString(PAGE);
    String generated = page;

    for (var section :
        ProgramSettings.TABLE.all().stream()
            .collect(Collectors.groupingBy(Setting::section))
            .entrySet()) {
      generated = withTable(generated, section.getKey(), section.getValue());
    }

    if (!generated.equals(page)) {
      Files.createDirectories(Path.of("target"));
      Files.writeString(GENERATED, generated);
    }
    assertThat(page.lines())
        .as("copy cli/%s to docs/reference", GENERATED)
        .containsExactlyElementsOf(generated.lines().toList());
  }

  /// Replaces the first table of a section.
  private static String withTable(String page, String section, List<Setting<?>> flags) {
    Matcher table =
        Pattern.compile(
                "(## " + Pattern.quote(section) + "\n[^#]*?\n(?:\\|---){4}\\|\n)(?:\\|.*\n)*")
            .matcher(page);
    assertThat(table.find()).as("a table in the section %s", section).isTrue();
    return page.substring(0, table.end(1)) + rows(flags) + page.substring(table.end());
  }

  /// Returns one row per flag. Adjacent flags that differ only by name share a row.
  private static String rows(List<Setting<?>> flags) {
    StringBuilder rows = new StringBuilder();
    List<String> names = new ArrayList<>();
    for (int i = 0; i < flags.size(); i++) {
      names.add("`" + flags.get(i).name() + "`");
      String describe = describe(flags.get(i));
      if (i + 1 == flags.size() || !describe(flags.get(i + 1)).equals(describe)) {
        rows.append("| ").append(String.join(", ", names)).append(describe);
        names.clear();
      }
    }
    return rows.toString();
  }

  private static String describe(Setting<?> flag) {
    String initial = flag.defaultValue().isEmpty() ? "" : "`" + flag.defaultValue() + "`";
    String fate =
        switch (flag.policy()) {
          case Policy.Supported _ -> flag.comparison().isCompared() ? "yes; compared" : "yes";
          case Policy.Ignored(var why) -> "no effect: " + why;
          case Policy.Unsupported(var why) -> "unsupported: " + why;
          case Policy.RenamedTo(var name) -> "means `--" + name + "`";
          case Policy.ReplacedByGate(var gate) -> "means `--feature-gates=" + gate + "`";
        };
    String cells = " | " + String.join(" | ", initial, flag.help(), fate) + " |\n";
    return cells.replaceAll("\\|  (?=\\|)", "| ");
  }

  @Test
  void help_printed_describesEveryFlag() {
    String help = Usage.formatFlags();

    for (Setting<?> flag : ProgramSettings.TABLE.all()) {
      assertThat(help)
          .contains("\n  --" + flag.name() + " ")
          .contains(flag.help().replace("`", ""));
    }
  }
}
