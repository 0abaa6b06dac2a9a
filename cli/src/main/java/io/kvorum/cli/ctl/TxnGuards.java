package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Numbers;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.client.Guard;
import io.kvorum.client.KeyRange;
import io.kvorum.proto.etcd.Compare.CompareResult;

/// Parses the conditions of a transaction, such as `mod("key") > "5"`.
final class TxnGuards {
  private final String line;
  private int at;

  private TxnGuards(String line) {
    this.line = line;
  }

  static Guard parse(String line) {
    return new TxnGuards(line).parse();
  }

  private Guard parse() {
    int open = line.indexOf('(');
    if (open < 0) {
      throw malformed("");
    }
    String subject = line.substring(0, open);
    at = open + 1;
    String key = quoted();
    boolean isClosed = at > open + 1 && at < line.length() && line.charAt(at) == ')';
    at++;
    String relation = isClosed ? word() : "";
    int beforeValue = at;
    String value = relation.isEmpty() ? "" : quoted();
    if (relation.isEmpty() || at == beforeValue) {
      String understood = subject + "(" + Quoted.quote(key) + ") " + relation;
      throw malformed("; got " + understood + " " + Quoted.quote(value));
    }
    return guard(subject, KeyRange.key(RawWords.bytes(key)), relation(relation), value);
  }

  private Failure malformed(String reason) {
    return new Failure(Failure.INVALID_INPUT, "malformed comparison: " + line + reason);
  }

  /// Reads the next quoted string. If there is none, returns an empty one and leaves `at`
  /// unchanged.
  private String quoted() {
    int first = skipSpaces();
    int end = Quoted.end(line, first);
    if (end < 0) {
      return "";
    }
    at = end;
    return Quoted.unquote(line.substring(first, end));
  }

  private int skipSpaces() {
    int first = at;
    while (first < line.length() && InputLines.isSpace(line.charAt(first))) {
      first++;
    }
    return first;
  }

  private String word() {
    int first = skipSpaces();
    at = first;
    while (at < line.length() && !InputLines.isSpace(line.charAt(at))) {
      at++;
    }
    return line.substring(first, at);
  }

  private CompareResult relation(String sign) {
    return switch (sign) {
      case "=" -> CompareResult.EQUAL;
      case "!=" -> CompareResult.NOT_EQUAL;
      case ">" -> CompareResult.GREATER;
      case "<" -> CompareResult.LESS;
      default -> throw malformed(" (unknown relation " + sign + ")");
    };
  }

  private Guard guard(String subject, KeyRange key, CompareResult relation, String value) {
    return switch (subject) {
      case "ver", "version" -> Guard.version(key, relation, number(value, 10));
      case "c", "create" -> Guard.createRevision(key, relation, number(value, 10));
      case "m", "mod" -> Guard.modRevision(key, relation, number(value, 10));
      case "val", "value" -> Guard.value(key, relation, RawWords.bytes(value));
      case "lease" -> Guard.lease(key, relation, number(value, 16));
      default -> throw malformed(" (unknown target " + subject + ")");
    };
  }

  private long number(String text, int base) {
    try {
      return Numbers.signed(text, base);
    } catch (BadText e) {
      throw new Failure(Failure.INVALID_INPUT, "invalid txn compare request: " + line);
    }
  }
}
