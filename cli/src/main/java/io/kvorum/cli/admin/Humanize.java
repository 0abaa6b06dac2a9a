package io.kvorum.cli.admin;

import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.proto.admin.KubernetesObject;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.RevisionTime;
import io.kvorum.proto.admin.Value;
import io.kvorum.proto.health.MemberRef;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/// Formats numbers, times and values for people. The results are safe to print.
final class Humanize {
  /// Stands for an empty or unknown cell.
  static final String NONE = "-";

  private static final DateTimeFormatter LOCAL_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT)
          .withZone(ZoneId.systemDefault());

  private static final List<String> SIZE_UNITS = List.of("KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

  private Humanize() {}

  /// Formats a size in binary units, as the server does in its findings: `512 B`, `4.1 KiB`.
  static String size(long bytes) {
    if (bytes < 1024) {
      return bytes + " B";
    }
    int exponent = (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10;
    return String.format(
        Locale.ROOT, "%.1f %s", bytes / Math.pow(1024, exponent), SIZE_UNITS.get(exponent - 1));
  }

  static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  /// Returns `1 key` or `1,200 keys`.
  static String count(long count, String noun) {
    return number(count) + " " + noun + (count == 1 ? "" : "s");
  }

  static String percent(long part, long whole) {
    return whole == 0 ? NONE : String.format(Locale.ROOT, "%.1f%%", 100.0 * part / whole);
  }

  /// Formats a duration in its two largest units, such as `3d4h`, `5m0s` or `12s`.
  static String duration(Duration duration) {
    if (duration.toDays() > 0) {
      return duration.toDays() + "d" + duration.toHoursPart() + "h";
    }
    if (duration.toHours() > 0) {
      return duration.toHours() + "h" + duration.toMinutesPart() + "m";
    }
    return (duration.toMinutes() > 0 ? duration.toMinutes() + "m" : "")
        + duration.toSecondsPart()
        + "s";
  }

  /// Formats a time in the local zone, in a form that commands accept in place of a revision.
  static String time(long epochMillis) {
    return epochMillis == 0 ? NONE : LOCAL_TIME.format(Instant.ofEpochMilli(epochMillis));
  }

  /// Returns `revision 17`, followed by its time if that is known.
  static String revision(RevisionTime revision) {
    long millis = revision.getTimeMillis();
    return "revision " + revision.getRevision() + (millis == 0 ? "" : " (" + time(millis) + ")");
  }

  /// Returns who created a revision.
  static String author(RevisionInfo revision) {
    return switch (revision.getCause()) {
      case REQUEST -> name(revision.getPrincipal());
      case INTERNAL -> "(server)";
      case LEASE_EXPIRY -> "(lease expiry)";
      case UNKNOWN, UNRECOGNIZED -> "(unknown)";
    };
  }

  static String name(String name) {
    return name.isEmpty() ? NONE : Escaping.text(name);
  }

  static String member(MemberRef member) {
    return member.getName().isEmpty() ? Long.toHexString(member.getId()) : name(member.getName());
  }

  /// Sorts the reports of members by name. The server lists them by ID.
  static <T> List<T> sortedByName(List<T> reports, Function<T, MemberRef> member) {
    return reports.stream().sorted(Comparator.comparing(member.andThen(Humanize::member))).toList();
  }

  /// Returns `Deployment default/web`.
  static String object(KubernetesObject object) {
    String namespace = object.getNamespace().isEmpty() ? "" : object.getNamespace() + "/";
    return Escaping.text(object.getKind() + " " + namespace + object.getName());
  }

  /// Summarizes a value on one line.
  static String preview(Value value) {
    if (value.hasKubernetes()) {
      return "(" + object(value.getKubernetes()) + ")";
    }
    if (value.getFormat() == Value.Format.BINARY) {
      return "(binary)";
    }
    return Escaping.text(SurrogateEscape.decode(value.getContent()))
        + (value.getTruncated() ? "..." : "");
  }
}
