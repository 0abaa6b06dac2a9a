package io.kvorum.server.service.kv;

/// Aborts a long read whose call has closed. Has no stack trace.
final class CallClosedException extends RuntimeException {
  CallClosedException() {
    super("the call is closed", null, false, false);
  }
}
