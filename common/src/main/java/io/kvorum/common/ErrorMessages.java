package io.kvorum.common;

import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;

/// Formats exceptions as one-line messages for operators.
public final class ErrorMessages {
  /// The prefix that Netty's native transport adds to the operating system's error message.
  private static final Pattern SYSCALL_PREFIX = Pattern.compile("^\\w+\\(\\.\\.\\) failed[^:]*: ");

  /// An OpenSSL error, of which only the reason code is useful to an operator.
  private static final Pattern OPENSSL_ERROR =
      Pattern.compile("error:\\p{XDigit}+:[^:]+:OPENSSL_internal:(\\w+)");

  private ErrorMessages() {}

  /// Joins the messages of an exception and its causes with colons, skipping duplicates.
  public static String of(Throwable error) {
    Throwable cause = error.getCause();
    if (cause == null) {
      return describe(error);
    }
    if (error instanceof CompletionException || error instanceof ExecutionException) {
      return of(cause);
    }
    String message = describe(error);
    String reason = of(cause);
    if (reason.startsWith(message)) {
      return reason;
    }
    return message.contains(reason) ? message : message + ": " + reason;
  }

  /// Describes an exception without its causes. Adds the reason for JDK exceptions whose message is
  /// only a file or host name.
  private static String describe(Throwable error) {
    String message = error.getMessage();
    String type = error.getClass().getSimpleName();
    if (message == null || message.isEmpty()) {
      return type;
    }
    return switch (error) {
      case UnknownHostException e -> "unknown host: " + message;
      case FileSystemException e when e.getReason() != null -> message;
      case NoSuchFileException e -> "no such file: " + message;
      case AccessDeniedException e -> "access denied: " + message;
      case FileAlreadyExistsException e -> "file already exists: " + message;
      case FileSystemException e -> type + ": " + message;
      default -> simplifyNativeError(message);
    };
  }

  private static String simplifyNativeError(String message) {
    return OPENSSL_ERROR
        .matcher(SYSCALL_PREFIX.matcher(message).replaceFirst(""))
        .replaceAll(match -> match.group(1).toLowerCase(Locale.ROOT).replace('_', ' '));
  }
}
