package io.kvorum.server.net;

/// Thrown if a port cannot be opened. The message gives the operator the address and the cause.
public final class PortFailure extends Exception {
  PortFailure(String message) {
    super(message);
  }

  PortFailure(String message, Throwable cause) {
    super(message, cause);
  }
}
