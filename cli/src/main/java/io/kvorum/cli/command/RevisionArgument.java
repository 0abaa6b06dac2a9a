package io.kvorum.cli.command;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.server.config.GoDuration;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.TypeConversionException;

/// A revision on the command line: a number, a time, or an age.
public sealed interface RevisionArgument {
  record Revision(long number) implements RevisionArgument {}

  /// The revision that was current at `instant`.
  record Time(Instant instant) implements RevisionArgument {}

  /// The revision that was current `duration` ago, by the member's clock.
  record Age(Duration duration) implements RevisionArgument {}

  /// Returns the value of an option that is not set. As in etcd's API, it is revision 0.
  static RevisionArgument none() {
    return new Revision(0);
  }

  /// Parses `42`, `10m`, `14:05`, `2026-03-01 14:05:30` or `2026-03-01T14:05:30Z`. A time without
  /// an offset is local.
  static RevisionArgument parse(String text) {
    return parse(text, Clock::systemDefaultZone);
  }

  /// Like [#parse(String)]. Only a time needs the clock, whose time zone is slow to load.
  static RevisionArgument parse(String text, Supplier<Clock> clock) {
    try {
      return new Revision(Long.parseLong(text));
    } catch (NumberFormatException _) {
      Optional<Duration> age = GoDuration.parse(text).filter(duration -> !duration.isNegative());
      return age.isPresent() ? new Age(age.get()) : new Time(parseTime(text, clock.get()));
    }
  }

  private static Instant parseTime(String text, Clock clock) {
    try {
      if (!text.contains("-")) {
        return mostRecent(LocalTime.parse(text.indexOf(':') == 1 ? "0" + text : text), clock);
      }
      // The formatter's zone applies only if the text has no offset.
      Instant instant =
          DateTimeFormatter.ISO_DATE_TIME
              .withZone(clock.getZone())
              .parse(text.replace(' ', 'T'), Instant::from);
      return Instant.ofEpochMilli(instant.toEpochMilli());
    } catch (DateTimeParseException | ArithmeticException _) {
      throw new TypeConversionException(
          "'" + text + "' is not a revision, a time (14:05 or RFC 3339) or an age (10m)");
    }
  }

  /// Returns the last time that the clock showed `time`, which happens twice on the day that
  /// daylight saving time ends.
  private static Instant mostRecent(LocalTime time, Clock clock) {
    LocalDate today = LocalDate.now(clock);
    return Stream.of(today, today.minusDays(1), today.minusDays(2))
        .map(day -> day.atTime(time))
        .flatMap(local ->
            clock.getZone().getRules().getValidOffsets(local).stream().map(local::toInstant))
        .filter(instant -> !instant.isAfter(clock.instant()))
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  default RevisionSelector selector() {
    RevisionSelector.Builder selector = RevisionSelector.newBuilder();
    return (switch (this) {
          case Revision(long number) -> number == 0 ? selector : selector.setRevision(number);
          case Time(Instant instant) -> selector.setTimeMillis(instant.toEpochMilli());
          case Age(Duration duration) -> selector.setAgeMillis(duration.toMillis());
        })
        .build();
  }

  /// Returns the revision's number. Only a time or an age needs the client, and the admin API.
  default long resolve(Supplier<RpcClient> client) {
    if (this instanceof Revision revision) {
      return revision.number();
    }
    RevisionsRequest request = RevisionsRequest.newBuilder().addSelectors(selector()).build();
    return await(new AdminClient(client.get()).revisions(request)).getRevisions(0).getRevision();
  }
}
