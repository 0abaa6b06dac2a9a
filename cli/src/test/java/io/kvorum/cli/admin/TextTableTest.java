package io.kvorum.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TextTableTest {
  private final List<String> lines = new ArrayList<>();
  private final TextTable table = new TextTable(lines::add, "KEY", ">SIZE");

  @Test
  void rowsInTwoBatches_flushed_shareTheTitlesAndWidths() {
    table.add("alpha", 17);
    table.flush();
    table.add("b", 3);
    table.flush();

    assertThat(lines).containsExactly("KEY    SIZE", "alpha    17", "b         3");
  }

  @Test
  void hugeCell_flushed_doesNotWidenOtherRows() {
    table.add("k".repeat(500), 17);
    table.flush();

    assertThat(lines.getFirst()).isEqualTo("KEY  SIZE");
  }
}
