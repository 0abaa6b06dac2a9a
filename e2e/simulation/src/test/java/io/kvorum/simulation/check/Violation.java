package io.kvorum.simulation.check;

import com.google.errorprone.annotations.FormatMethod;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import io.kvorum.simulation.machine.Scheduler;
import java.util.Arrays;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/// A broken guarantee.
@SuppressWarnings("serial")
public final class Violation extends AssertionError {
  private static final int MAX_ARGUMENT_CHARS = 1500;

  /// The guarantees that the simulator checks.
  public enum Guarantee {
    STRICT_SERIALIZABILITY,
    EQUAL_REPLICAS,
    RETAINED_HISTORY,
    WATCH,
    LEASE,
    LOCK,
    PERMISSION,
    STANDBY,
    ARCHIVE,
    BUDGET,
    ROUND_TRIPS,
    CATCH_UP,
    LIVENESS,
    NO_UNEXPLAINED_FAILURE;

    /// Fails the run unless `holds`, even if the calling code catches the error.
    @FormatMethod
    public void check(boolean holds, String format, @Nullable Object... arguments) {
      if (!holds) {
        Violation violation =
            new Violation(
                this, format.formatted(Arrays.stream(arguments).map(Violation::show).toArray()));
        Scheduler.current().fail(violation);
        throw violation;
      }
    }
  }

  private Violation(Guarantee guarantee, String message) {
    super(guarantee + ": " + message);
  }

  /// Formats a message or any other value on one line.
  public static String show(@Nullable Object value) {
    String text =
        switch (value) {
          case MessageOrBuilder message ->
              "{"
                  + TextFormat.printer().emittingSingleLine(true).printToString(message).strip()
                  + "}";
          case Collection<?> values -> values.stream().map(Violation::show).toList().toString();
          case null, default -> String.valueOf(value);
        };
    text = text.replaceAll("\\.{8,}", "...");
    return text.length() > MAX_ARGUMENT_CHARS ? text.substring(0, MAX_ARGUMENT_CHARS) + "…" : text;
  }
}
