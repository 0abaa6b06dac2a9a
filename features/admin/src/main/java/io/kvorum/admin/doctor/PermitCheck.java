package io.kvorum.admin.doctor;

import com.google.protobuf.ByteString;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.server.health.Findings;
import java.util.List;
import java.util.regex.Pattern;

/// Reports the durable permits whose release a restore may have lost.
final class PermitCheck {
  private static final String PROBLEM =
      " dates from before the cluster was restored, so its release may have been lost. It never"
          + " expires, and can block a rollout for good.";

  private static final Pattern PLAIN = Pattern.compile("[\\w@+:,./-]+");

  /// What stays intact between single quotes, on a terminal and on a web page. A backtick would end
  /// the command in a finding, and a page would collapse several spaces.
  private static final Pattern QUOTABLE =
      Pattern.compile("(?!.*  )[\\p{L}\\p{M}\\p{N}\\p{P}\\p{S} &&[^`]]+");

  private PermitCheck() {}

  /// @param isRoot whether the caller may see every key
  static Findings permits(List<ByteString> keys, boolean isRoot) {
    Findings findings = new Findings("permits");
    if (isRoot) {
      for (ByteString key : keys) {
        findings.add(
            Severity.WARNING, "The durable permit `" + shellWord(key) + "`" + PROBLEM, remedy(key));
      }
    } else if (!keys.isEmpty()) {
      findings.add(
          Severity.WARNING,
          "A durable permit" + PROBLEM,
          "Run `kvorum ctl doctor` as root to see which one.");
    }
    return findings;
  }

  private static String remedy(ByteString key) {
    String advice = "Unless its holder is still using it, delete it ";
    if (key.toStringUtf8().indexOf('\0') >= 0) {
      return advice + "in the web console, because a command cannot take a key with a zero byte.";
    }
    return advice
        + "with `kvorum ctl del %s%s`."
            .formatted(key.byteAt(0) == '-' ? "-- " : "", shellWord(key));
  }

  /// Returns one word that any POSIX shell expands to the key, which does not end with a newline.
  private static String shellWord(ByteString key) {
    String text = key.toStringUtf8();
    if (PLAIN.matcher(text).matches()) {
      return text;
    } else if (key.isValidUtf8() && QUOTABLE.matcher(text).matches()) {
      return "'" + text.replace("'", "'\\''") + "'";
    }
    StringBuilder format = new StringBuilder();
    for (byte unit : key.toByteArray()) {
      String character = Character.toString(Byte.toUnsignedInt(unit));
      boolean isOption = format.isEmpty() && unit == '-';
      format.append(
          PLAIN.matcher(character).matches() && !isOption ? character : "\\%03o".formatted(unit));
    }
    return "\"$(printf '" + format + "')\"";
  }
}
