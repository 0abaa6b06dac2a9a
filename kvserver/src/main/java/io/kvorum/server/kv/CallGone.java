package io.kvorum.server.kv;

/// Stops a long read because its call has ended. It has no stack trace.
final class CallGone extends RuntimeException {
  CallGone() {
    super("the client has gone", null, false, false);
  }
}
