package io.kvorum.raft.snapshot;

import com.google.protobuf.ByteString;
import io.kvorum.raft.snapshot.SnapshotMessage.Chunk;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/// In-process connections that can break after some messages or alter them.
final class InMemoryConnections {
  private static final Optional<SnapshotMessage> EOF = Optional.empty();

  private final AtomicInteger messages = new AtomicInteger();
  private volatile int breaksAfter = Integer.MAX_VALUE;
  private volatile int timeoutsPerResponse;
  private volatile UnaryOperator<SnapshotMessage> transformer = message -> message;

  /// The next connection breaks after this many messages of the sender.
  void breakAfter(int count) {
    messages.set(0);
    breaksAfter = count;
  }

  /// The sender's reads time out this often before each response.
  void timeOutBeforeResponses(int count) {
    timeoutsPerResponse = count;
  }

  /// Transforms all subsequent messages from the sender.
  void setTransformer(UnaryOperator<SnapshotMessage> newTransformer) {
    transformer = newTransformer;
  }

  /// How many messages the sender has sent since the last [#breakAfter].
  int messages() {
    return messages.get();
  }

  /// Connects to the handler, which runs on a dedicated thread.
  SnapshotConnection connect(SnapshotConnectionHandler inbox) {
    BlockingQueue<Optional<SnapshotMessage>> forward = new ArrayBlockingQueue<>(1000);
    BlockingQueue<Optional<SnapshotMessage>> back = new ArrayBlockingQueue<>(1000);
    Thread.ofPlatform()
        .daemon(true)
        .start(() -> {
          inbox.serve(SnapshotFixture.SENDER, new Endpoint(forward, back, false));
          back.add(EOF);
        });
    return new Endpoint(back, forward, true);
  }

  private final class Endpoint implements SnapshotConnection {
    private final BlockingQueue<Optional<SnapshotMessage>> in;
    private final BlockingQueue<Optional<SnapshotMessage>> out;
    private final boolean isSender;
    private volatile boolean isClosed;
    private int timeouts;

    Endpoint(
        BlockingQueue<Optional<SnapshotMessage>> in,
        BlockingQueue<Optional<SnapshotMessage>> out,
        boolean isSender) {
      this.in = in;
      this.out = out;
      this.isSender = isSender;
    }

    @Override
    public void send(SnapshotMessage message) throws IOException {
      if (isClosed || (isSender && messages.incrementAndGet() > breaksAfter)) {
        close();
        throw new IOException("broken");
      }
      put(Optional.of(isSender ? transformer.apply(copyOf(message)) : message));
    }

    /// Copies a chunk, because the sender reuses its buffer.
    private static SnapshotMessage copyOf(SnapshotMessage message) {
      return message instanceof Chunk(var file, var offset, var bytes, var checksum)
          ? new Chunk(file, offset, ByteString.copyFrom(bytes.asReadOnlyByteBuffer()), checksum)
          : message;
    }

    private void put(Optional<SnapshotMessage> message) throws IOException {
      try {
        out.put(message);
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
    }

    @Override
    public SnapshotMessage receive() throws IOException {
      if (isSender && timeouts++ < timeoutsPerResponse) {
        throw new SocketTimeoutException("silent");
      }
      timeouts = 0;
      try {
        return in.take().orElseThrow(() -> new IOException("ended"));
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
    }

    @Override
    public void close() {
      isClosed = true;
      in.offer(EOF);
      out.offer(EOF);
    }
  }
}
