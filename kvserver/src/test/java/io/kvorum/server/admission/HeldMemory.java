package io.kvorum.server.admission;

import java.util.ArrayList;
import java.util.List;

/// The memory for responses, held by another client until this is closed.
public final class HeldMemory implements AutoCloseable {
  private final List<SparePool.Grant> held = new ArrayList<>();

  /// Holds all of it but about `spareBytes`. That takes many tenants, because each gets only half.
  public static HeldMemory leaving(MemoryLedger ledger, long spareBytes) {
    HeldMemory memory = new HeldMemory();
    SparePool pool = ledger.responses();
    for (int i = 0; i < Long.SIZE; i++) {
      ConnectionAccount other = ledger.open("10.0.9." + i, () -> {});
      memory.held.add(pool.open(other.openCall()));
      var _ =
          memory
              .held
              .getLast()
              .resize(Math.max(0, pool.limitBytes() - pool.usedBytes() - spareBytes));
      other.close();
    }
    return memory;
  }

  @Override
  public void close() {
    held.forEach(SparePool.Grant::release);
  }
}
