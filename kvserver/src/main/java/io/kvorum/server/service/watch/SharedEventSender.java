package io.kvorum.server.service.watch;

import com.google.protobuf.ByteString;
import io.grpc.ServerCall;
import io.kvorum.server.transport.net.CallStream;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/// Sends a response, or each of its fragments, from a copy in [SharedEvents].
final class SharedEventSender implements EventSender {
  private final Queue<WatchFrame> prefixes;
  private final SharedEvents.Reader events;
  private final ServerCall<?, WatchFrame> call;
  private final CallStream stream;
  private final Runnable onComplete;
  private int offset;
  private boolean isClosed;

  /// @param frames together have the same events as `events`
  SharedEventSender(
      List<WatchFrame> frames,
      SharedEvents.Reader events,
      ServerCall<?, WatchFrame> call,
      CallStream stream,
      Runnable onComplete) {
    // Keeping the frames themselves would keep a private copy of their events on the heap.
    this.prefixes = new ArrayDeque<>(frames.stream().map(WatchFrame::prefix).toList());
    this.events = events;
    this.call = call;
    this.stream = stream;
    this.onComplete = onComplete;
  }

  @Override
  public void start() {
    sendNext();
  }

  private void sendNext() {
    if (isClosed) {
      return;
    }
    WatchFrame prefix = prefixes.poll();
    if (prefix == null) {
      abort();
      onComplete.run();
      return;
    }
    ByteString rest = events.bytes().substring(offset, offset + prefix.pendingBytes());
    offset += rest.size();
    stream.sendPrefix(() -> call.sendMessage(prefix));
    stream.write(rest, this::sendNext, () -> {}); // the call is notified separately
  }

  @Override
  public void abort() {
    if (!isClosed) {
      isClosed = true;
      events.close();
    }
  }
}
