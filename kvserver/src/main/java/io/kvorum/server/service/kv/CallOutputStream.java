package io.kvorum.server.service.kv;

import io.kvorum.server.transport.net.CallStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// Writes a large message directly to a call's HTTP/2 stream, subject to flow control.
/// Double-buffered: one slice is filled while the previous one is sent. Writes block, so they must
/// not run on an event loop. Throws [CallClosedException] if the call has closed.
final class CallOutputStream extends OutputStream {
  private static final int SLICE_BYTES = 256 << 10;

  private final CallStream stream;
  private byte[] slice = new byte[SLICE_BYTES];
  private int position;
  private CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);

  CallOutputStream(CallStream stream) {
    this.stream = stream;
  }

  @Override
  public void write(int b) {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    int written = 0;
    while (written < length) {
      int count = Math.min(length - written, slice.length - position);
      System.arraycopy(bytes, offset + written, slice, position, count);
      written += count;
      position += count;
      if (position == slice.length) {
        send(slice);
        slice = new byte[SLICE_BYTES];
      }
    }
  }

  private void send(byte[] bytes) {
    awaitLastWrite();
    CompletableFuture<Void> next = new CompletableFuture<>();
    stream.write(
        bytes,
        () -> next.complete(null),
        () -> next.completeExceptionally(new CallClosedException()));
    lastWrite = next;
    position = 0;
  }

  private void awaitLastWrite() {
    try {
      lastWrite.get();
    } catch (ExecutionException e) {
      throw new CallClosedException();
    } catch (InterruptedException ex) {
      Thread.currentThread().interrupt();
      throw new CallClosedException();
    }
  }

  /// Sends any buffered bytes and blocks until all writes have completed.
  @Override
  public void flush() {
    if (position > 0) {
      send(Arrays.copyOf(slice, position));
    }
    awaitLastWrite();
  }
}
