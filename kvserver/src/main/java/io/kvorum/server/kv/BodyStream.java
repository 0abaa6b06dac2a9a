package io.kvorum.server.kv;

import io.kvorum.server.net.CallStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// Writes a large message directly to a call's HTTP/2 stream, subject to flow control.
/// Double-buffered: one slice is filled while the previous one is sent. Writes block, so they must
/// not run on an event loop. Throws [CallGone] if the call has closed.
final class BodyStream extends OutputStream {
  private static final int SLICE_BYTES = 256 << 10;

  private final CallStream body;
  private byte[] slice = new byte[SLICE_BYTES];
  private int filled;
  private CompletableFuture<Void> taken = CompletableFuture.completedFuture(null);

  BodyStream(CallStream body) {
    this.body = body;
  }

  @Override
  public void write(int single) {
    write(new byte[] {(byte) single}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int length) {
    int written = 0;
    while (written < length) {
      int some = Math.min(length - written, slice.length - filled);
      System.arraycopy(bytes, from + written, slice, filled, some);
      written += some;
      filled += some;
      if (filled == slice.length) {
        send(slice);
        slice = new byte[SLICE_BYTES];
      }
    }
  }

  private void send(byte[] bytes) {
    awaitTaken();
    CompletableFuture<Void> next = new CompletableFuture<>();
    body.write(bytes, () -> next.complete(null), () -> next.completeExceptionally(new CallGone()));
    taken = next;
    filled = 0;
  }

  private void awaitTaken() {
    try {
      taken.get();
    } catch (ExecutionException e) {
      throw new CallGone();
    } catch (InterruptedException ex) {
      Thread.currentThread().interrupt();
      throw new CallGone();
    }
  }

  /// Sends any buffered bytes and blocks until all writes have completed.
  @Override
  public void flush() {
    if (filled > 0) {
      send(Arrays.copyOf(slice, filled));
    }
    awaitTaken();
  }
}
