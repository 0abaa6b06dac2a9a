package io.kvorum.cli.features;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.PortReservations;
import io.kvorum.server.RunningMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that the table in reference/metrics.md lists the metrics that members export.
class MetricTableIT {
  private static final Path PAGE = Path.of("..", "docs", "reference", "metrics.md");

  /// The regenerated page. If the test fails, copy it to `docs/reference`.
  private static final Path GENERATED = Path.of("target", "metrics.md");

  private static final String END_OF_HEADER = "|---|---|---|---|\n";
  private static final Pattern FAMILY =
      Pattern.compile("# HELP (kvorum_\\w+) (.*)\\n# TYPE \\1 (\\w+)\\n(.*)");
  private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");

  @Test
  void memberWithEveryOption_scraped_exportsTheMetricsOfTheReference(@TempDir Path directory)
      throws Exception {
    String scrape;
    try (var source = new RunningMember(directory.resolve("source"));
        var member =
            new RunningMember(
                directory.resolve("standby"),
                builder ->
                    builder
                        .features(Features.ALL)
                        .set("standby-of", source.endpoint())
                        .set("audit-log", directory.resolve("audit.log").toString())
                        .set("archive", directory.resolve("archive").toString()))) {
      String urls =
          "http://%s,https://127.0.0.1:%d"
              .formatted(member.endpoint(), PortReservations.loopbackPort());
      member.stop();
      member.launch(builder -> builder.set("listen-client-urls", urls).set("auto-tls", "true"));
      var _ = member.server();
      scrape = member.get("/metrics");
    }
    String page = Files.readString(PAGE);

    String generated =
        page.substring(0, page.indexOf(END_OF_HEADER)) + END_OF_HEADER + rows(scrape);

    Files.writeString(GENERATED, generated);
    assertThat(page).as("copy cli/%s to docs/reference", GENERATED).isEqualTo(generated);
  }

  private static String rows(String scrape) {
    Map<String, String> rows = new TreeMap<>();
    for (var family : FAMILY.matcher(scrape).results().toList()) {
      var labels =
          LABEL
              .matcher(family.group(4))
              .results()
              .map(label -> "`" + label.group(1) + "`")
              .collect(Collectors.toCollection(TreeSet::new));
      rows.put(
          family.group(1),
          "| `%s` | %s | %s | %s |\n"
              .formatted(
                  family.group(1), family.group(3), String.join(", ", labels), family.group(2))
              .replace("|  |", "| |"));
    }
    return String.join("", rows.values());
  }
}
