package io.kvorum.server.response;

import io.grpc.Status;
import io.kvorum.server.admission.Refusals;

/// Why the member ends a call that it has begun to serve. Clients retry after either status.
public enum Interruption {
  STALLED(Refusals.Reason.STALLED, "kvorum: the call has made no progress for a minute"),
  PREEMPTED(
      Refusals.Reason.PREEMPTED,
      "kvorum: the call was ended to free the memory or disk space that it held");

  final Refusals.Reason reason;
  private final String description;

  Interruption(Refusals.Reason reason, String description) {
    this.reason = reason;
    this.description = description;
  }

  public Status status() {
    return Status.UNAVAILABLE.withDescription(description);
  }
}
