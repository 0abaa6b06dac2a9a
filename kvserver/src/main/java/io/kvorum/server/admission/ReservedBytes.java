package io.kvorum.server.admission;

import java.util.concurrent.atomic.AtomicLong;

/// What a connection or a tenant has reserved, for each [Purpose]. Thread-safe.
final class ReservedBytes {
  private final AtomicLong requests = new AtomicLong();
  private final AtomicLong responses = new AtomicLong();

  void add(Purpose purpose, long bytes) {
    counter(purpose).addAndGet(bytes);
  }

  long get(Purpose purpose) {
    return counter(purpose).get();
  }

  boolean isZero() {
    return requests.get() == 0 && responses.get() == 0;
  }

  private AtomicLong counter(Purpose purpose) {
    return switch (purpose) {
      case REQUEST -> requests;
      case RESPONSE -> responses;
    };
  }
}
