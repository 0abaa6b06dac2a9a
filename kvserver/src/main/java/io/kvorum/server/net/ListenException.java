package io.kvorum.server.net;

/// Thrown if a port cannot be opened. The message gives the operator the address and the cause.
public final class ListenException extends Exception {
  ListenException(String message) {
    super(message);
  }

  ListenException(String message, Throwable cause) {
    super(message, cause);
  }
}
