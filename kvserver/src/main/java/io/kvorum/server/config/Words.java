package io.kvorum.server.config;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Describes values to operators, in log lines and errors. `toString` is made for Java developers,
/// so this writes `timed out` instead of `TimedOut[suspicion=NONE]`, `10.0.0.1:2380` instead of
/// `10.0.0.1/<unresolved>:2380`, and `no such file: /x` instead of
/// `java.nio.file.NoSuchFileException: /x`.
public final class Words {
  private static final Pattern WORD_BOUNDARY = Pattern.compile("(?<=[a-z0-9])(?=[A-Z])");

  // These patterns match only at the start of a word. Otherwise a long word takes quadratic time.
  private static final Pattern ADDRESS =
      Pattern.compile(
          "(?<![\\w.:-])([\\w.:-]*+)(?<!/)/"
              + "(<unresolved>|[0-9.]{7,15}|\\[?[0-9a-f]*:[0-9a-f:]+]?)(?=:\\d)");

  /// The text with which Netty begins its errors of system calls.
  private static final Pattern SYSTEM_CALL =
      Pattern.compile("\\b\\w++\\(\\.\\.\\) failed(?: with error\\(-?\\d+\\))?: ");

  /// An error of the native TLS library.
  private static final Pattern TLS_ERROR =
      Pattern.compile("error:[0-9a-f]+:[^:]+:OPENSSL_internal:([A-Z0-9_]+)");

  private Words() {}

  /// Returns a description of `value`; `none` if there is no value.
  public static String of(@Nullable Object value) {
    return switch (value) {
      case null -> "none";
      case Throwable failure -> ofFailure(failure);
      case Optional<?> optional -> of(optional.orElse(null));
      case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      case Duration duration -> GoDuration.format(duration);
      case InetSocketAddress address -> plain(address.toString());
      case Collection<?> values -> String.join(", ", values.stream().map(Words::of).toList());
      case Map<?, ?> map ->
          String.join(
              ", ",
              map.entrySet().stream().map(e -> of(e.getKey()) + ": " + of(e.getValue())).toList());
      case Record fields when fields.toString().startsWith(nameOf(fields) + "[") ->
          ofRecord(fields);
      default -> value.toString();
    };
  }

  /// Returns the text of a library without the names of system calls, and with addresses as we
  /// write them everywhere else.
  public static String plain(String text) {
    String spoken =
        TLS_ERROR
            .matcher(SYSTEM_CALL.matcher(text).replaceAll(""))
            .replaceAll(error -> error.group(1).toLowerCase(Locale.ROOT).replace('_', ' '));
    return ADDRESS
        .matcher(spoken)
        .replaceAll(found -> found.group(1).isEmpty() ? found.group(2) : found.group(1));
  }

  /// Says what failed, followed by the causes that this text does not mention already.
  private static String ofFailure(Throwable failure) {
    Throwable cause = failure.getCause();
    if (cause != null
        && (failure instanceof CompletionException || failure instanceof ExecutionException)) {
      return ofFailure(cause);
    }
    String text = textOf(failure);
    if (cause == null) {
      return text;
    }
    String why = ofFailure(cause);
    if (why.startsWith(text)) {
      return why;
    }
    return text.contains(why) ? text : text + ": " + why;
  }

  private static String textOf(Throwable failure) {
    String message = failure.getMessage();
    String kind = separated(nameOf(failure).replaceAll("(Exception|Error)$", ""));
    if (message == null || message.isEmpty()) {
      return kind;
    }
    boolean hasReason =
        failure instanceof FileSystemException onFile
            ? onFile.getReason() != null
            : !(failure instanceof UnknownHostException);
    return hasReason ? plain(message) : kind + ": " + message;
  }

  private static String ofRecord(Record fields) {
    List<String> texts = new ArrayList<>();
    for (RecordComponent component : fields.getClass().getRecordComponents()) {
      String text = of(valueOf(component, fields));
      if (!text.equals("none")) {
        texts.add(separated(component.getName()) + " " + text);
      }
    }
    String name = separated(nameOf(fields));
    return texts.isEmpty() ? name : name + " (" + String.join(", ", texts) + ")";
  }

  private static @Nullable Object valueOf(RecordComponent component, Record fields) {
    try {
      component.getAccessor().setAccessible(true);
      return component.getAccessor().invoke(fields);
    } catch (IllegalAccessException | InvocationTargetException e) {
      throw new IllegalStateException("records have public accessors", e);
    }
  }

  private static String nameOf(Object value) {
    return value.getClass().getSimpleName();
  }

  private static String separated(String camelCase) {
    return WORD_BOUNDARY.matcher(camelCase).replaceAll(" ").toLowerCase(Locale.ROOT);
  }
}
