package io.kvorum.cli.ctl.form;

import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.proto.etcd.MemberListResponse;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/// Prints framed tables. Only answers about members and endpoints have this form.
record TableForm(PrintStream output) implements Form {
  @Override
  public String name() {
    return "table";
  }

  @Override
  public void members(MemberListResponse response) {
    table(Rows.MEMBER, Rows.members(response));
  }

  @Override
  public void health(List<EndpointHealth> endpoints) {
    table(Rows.HEALTH, Rows.health(endpoints));
  }

  @Override
  public void status(List<EndpointStatus> endpoints) {
    table(Rows.STATUS, Rows.status(endpoints));
  }

  @Override
  public void hashes(List<EndpointHash> endpoints) {
    table(Rows.HASH, Rows.hashes(endpoints));
  }

  @Override
  public void backup(BackupStatus backup) {
    table(Rows.BACKUP, List.of(Rows.backup(backup)));
  }

  private void table(List<String> titles, List<List<String>> rows) {
    List<Integer> widths = new ArrayList<>();
    for (int column = 0; column < titles.size(); column++) {
      int width = titles.get(column).length();
      for (List<String> row : rows) {
        width = Math.max(width, characters(row.get(column)));
      }
      widths.add(width);
    }
    rule('┌', '┬', '┐', widths);
    line(titles, widths, TableForm::centred);
    rule('├', '┼', '┤', widths);
    rows.forEach(row -> line(row, widths, TableForm::atTheRight));
    rule('└', '┴', '┘', widths);
  }

  private static int characters(String cell) {
    return Utf8.decode(cell).length();
  }

  private void rule(char left, char middle, char right, List<Integer> widths) {
    List<String> parts = widths.stream().map(width -> "─".repeat(width + 2)).toList();
    String joined = String.join(String.valueOf(middle), parts);
    output.append(Utf8.encode(left + joined + right)).append('\n');
  }

  private interface Alignment {
    String in(int width, String cell);
  }

  private void line(List<String> cells, List<Integer> widths, Alignment alignment) {
    String border = Utf8.encode("│");
    output.append(border);
    for (int column = 0; column < cells.size(); column++) {
      output
          .append(' ')
          .append(alignment.in(widths.get(column), cells.get(column)))
          .append(' ')
          .append(border);
    }
    output.append('\n');
  }

  private static String atTheRight(int width, String cell) {
    return " ".repeat(width - characters(cell)) + cell;
  }

  private static String centred(int width, String cell) {
    int free = width - characters(cell);
    return " ".repeat(free / 2) + cell + " ".repeat(free - free / 2);
  }
}
