package io.kvorum.server.admission;

/// The memory for responses, held by another client until this is closed.
public final class HeldMemory implements AutoCloseable {
  private final Reservation held;

  private HeldMemory(Reservation held) {
    this.held = held;
  }

  /// Holds all of it but `spareBytes`.
  public static HeldMemory leaving(MemoryLedger ledger, long spareBytes) {
    CallAccount other = ledger.open("10.0.0.9", () -> {}).openCall();
    long bytes = other.reservableBytes(Purpose.RESPONSE) * 3 / 4 - spareBytes;
    return new HeldMemory(other.reserve(Purpose.RESPONSE, bytes, () -> {}, () -> {}));
  }

  @Override
  public void close() {
    held.release();
  }
}
