package io.kvorum.e2e.hostile;

import static io.kvorum.e2e.badinput.RawHttp2.END_HEADERS;
import static io.kvorum.e2e.badinput.RawHttp2.END_STREAM;

import io.kvorum.e2e.badinput.RawHttp2;
import io.kvorum.e2e.badinput.RawHttp2.FrameType;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Makes the calls of a [Flood] on one HTTP/2 connection. Obeys flow control, so the server cannot
/// close the connection for a protocol error, and does not decode responses.
///
/// Starts a first wave of calls and reports delivery once the server has processed everything it
/// allowed the client to send. After that, replaces calls as they finish. Not thread-safe.
final class FloodConnection {
  private static final int ACK = 1;
  private static final int MAX_CONCURRENT_STREAMS = 3;
  private static final int INITIAL_WINDOW_SIZE = 4;
  private static final int DEFAULT_WINDOW_BYTES = 65_535;
  private static final int READ_WINDOW_BYTES = 1 << 30;
  private static final int UNREAD_WINDOW_BYTES = 16;
  private static final int FRAME_BYTES = 16_384;

  /// Input is drained after this many frames, to avoid a deadlock with both sides blocked on
  /// writes.
  private static final int BATCH_FRAMES = 64;

  /// How often finished calls are replaced. Bounds the CPU time spent on immediate rejections.
  private static final int TICK_MILLIS = 200;

  private final Socket socket;
  private final DataInputStream in;
  private final OutputStream out;
  private final Flood flood;
  private final byte[] headerBlock;
  private final Attacker.Progress progress;
  private final BitSet openStreams = new BitSet();
  private final Map<Integer, Upload> uploads = new LinkedHashMap<>();
  private int openCount;
  private int nextStream = 1;
  private long maxStreams = Long.MAX_VALUE;
  private long streamWindowBytes = DEFAULT_WINDOW_BYTES;
  private long connectionWindowBytes = DEFAULT_WINDOW_BYTES;
  private int unacknowledgedSettings;
  private int callsToStart;

  /// A partially sent request body.
  private static final class Upload {
    long sentBytes;
    long grantedBytes;
  }

  FloodConnection(Socket socket, Flood flood, byte[] headerBlock, Attacker.Progress progress)
      throws IOException {
    this.socket = socket;
    this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 16));
    this.out = new BufferedOutputStream(socket.getOutputStream(), 1 << 16);
    this.flood = flood;
    this.headerBlock = headerBlock;
    this.progress = progress;
  }

  /// Keeps `calls` calls in flight until the connection fails or the thread is interrupted.
  void run(int calls) throws IOException {
    out.write(RawHttp2.preface());
    int window = flood.readsResponses ? READ_WINDOW_BYTES : UNREAD_WINDOW_BYTES;
    roundTrip(ByteBuffer.allocate(6).putShort((short) INITIAL_WINDOW_SIZE).putInt(window).array());
    extendWindow(READ_WINDOW_BYTES);
    callsToStart = calls;
    boolean hasSent;
    do {
      hasSent = exchangeForOneTick();
      roundTrip(new byte[0]);
    } while (hasSent || sendBatch());
    progress.delivered();
    while (!Thread.currentThread().isInterrupted()) {
      callsToStart = calls - openCount;
      var _ = exchangeForOneTick();
    }
  }

  /// Waits until the server has processed all earlier frames. It uses SETTINGS, because gRPC
  /// servers close a connection after a few PINGs.
  private void roundTrip(byte[] settings) throws IOException {
    send(FrameType.SETTINGS, 0, 0, settings);
    unacknowledgedSettings++;
    while (unacknowledgedSettings > 0) {
      out.flush();
      readFrame();
    }
  }

  /// Returns whether anything was sent.
  @SuppressWarnings("ThreadPriorityCheck") // virtual threads are not preempted, so this one yields
  private boolean exchangeForOneTick() throws IOException {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS);
    boolean hasSent = false;
    while (endNanos - System.nanoTime() > 0) {
      if (sendBatch()) {
        hasSent = true;
        Thread.yield();
      } else {
        awaitInput();
      }
      while (in.available() > 0 && endNanos - System.nanoTime() > 0) {
        readFrame();
      }
    }
    return hasSent;
  }

  private void awaitInput() throws IOException {
    socket.setSoTimeout(TICK_MILLIS);
    try {
      in.mark(1);
      if (in.read() < 0) {
        throw new EOFException();
      }
      in.reset();
    } catch (SocketTimeoutException _) {
      // The tick is over.
    }
    socket.setSoTimeout(0);
  }

  /// Returns whether the server's limits allowed anything to be sent.
  private boolean sendBatch() throws IOException {
    int frames = 0;
    while (frames < BATCH_FRAMES && callsToStart > 0 && openCount < maxStreams) {
      startCall();
      frames++;
    }
    Iterator<Map.Entry<Integer, Upload>> waiting = uploads.entrySet().iterator();
    while (frames < 2 * BATCH_FRAMES && connectionWindowBytes > 0 && waiting.hasNext()) {
      Map.Entry<Integer, Upload> next = waiting.next();
      while (frames < 2 * BATCH_FRAMES && sendData(next.getKey(), next.getValue())) {
        frames++;
      }
      if (next.getValue().sentBytes == flood.bodyBytes) {
        waiting.remove();
      }
    }
    out.flush();
    return frames > 0;
  }

  private void startCall() throws IOException {
    for (int from = 0; from < headerBlock.length; from += FRAME_BYTES) {
      int to = Math.min(headerBlock.length, from + FRAME_BYTES);
      send(
          from == 0 ? FrameType.HEADERS : FrameType.CONTINUATION,
          to == headerBlock.length ? END_HEADERS : 0,
          nextStream,
          Arrays.copyOfRange(headerBlock, from, to));
    }
    uploads.put(nextStream, new Upload());
    openStreams.set(nextStream);
    openCount++;
    callsToStart--;
    nextStream += 2;
  }

  private boolean sendData(int stream, Upload upload) throws IOException {
    long window = streamWindowBytes + upload.grantedBytes - upload.sentBytes;
    long allowed = Math.min(FRAME_BYTES, Math.min(window, connectionWindowBytes));
    int length = (int) Math.min(allowed, flood.bodyBytes - upload.sentBytes);
    if (length <= 0) {
      return false;
    }
    ByteBuffer data = ByteBuffer.allocate(length);
    while (data.hasRemaining()) {
      int offset = (int) ((upload.sentBytes + data.position()) % flood.message.length);
      data.put(flood.message, offset, Math.min(data.remaining(), flood.message.length - offset));
    }
    upload.sentBytes += length;
    connectionWindowBytes -= length;
    boolean isLast = flood.halfCloses && upload.sentBytes == flood.bodyBytes;
    send(FrameType.DATA, isLast ? END_STREAM : 0, stream, data.array());
    return true;
  }

  private void readFrame() throws IOException {
    int lengthAndType = in.readInt();
    int length = lengthAndType >>> 8;
    FrameType type = FrameType.of(lengthAndType & 0xff);
    int flags = in.readUnsignedByte();
    int stream = in.readInt();
    byte[] payload = new byte[length];
    in.readFully(payload);
    switch (type) {
      case DATA -> {
        progress.received(length);
        if (flood.readsResponses && length > 0) {
          extendWindow(length);
        }
      }
      case HEADERS -> {
        if ((flags & END_STREAM) != 0) {
          endCall(stream);
        }
      }
      case RST_STREAM -> endCall(stream);
      case SETTINGS -> onSettings(flags, ByteBuffer.wrap(payload));
      case WINDOW_UPDATE -> onWindowUpdate(stream, ByteBuffer.wrap(payload).getInt());
      case PING -> send(FrameType.PING, ACK, 0, payload);
      case GOAWAY -> throw new EOFException("GOAWAY");
      case PUSH_PROMISE, CONTINUATION, UNKNOWN -> {}
    }
  }

  private void onSettings(int flags, ByteBuffer settings) throws IOException {
    if ((flags & ACK) != 0) {
      unacknowledgedSettings--;
      return;
    }
    while (settings.hasRemaining()) {
      int id = settings.getShort();
      long value = Integer.toUnsignedLong(settings.getInt());
      if (id == INITIAL_WINDOW_SIZE) {
        streamWindowBytes = value;
      } else if (id == MAX_CONCURRENT_STREAMS && flood.honorsSettings) {
        maxStreams = value;
      }
    }
    if (flood.honorsSettings) {
      send(FrameType.SETTINGS, ACK, 0, new byte[0]);
    }
  }

  private void onWindowUpdate(int stream, int bytes) {
    Upload upload = uploads.get(stream);
    if (upload != null) {
      upload.grantedBytes += bytes;
    } else if (stream == 0) {
      connectionWindowBytes += bytes;
    }
  }

  private void endCall(int stream) {
    if (openStreams.get(stream)) {
      openStreams.clear(stream);
      openCount--;
      uploads.remove(stream);
      progress.onCallFinished();
    }
  }

  private void extendWindow(int bytes) throws IOException {
    send(FrameType.WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(bytes).array());
  }

  private void send(FrameType type, int flags, int stream, byte[] payload) throws IOException {
    out.write(RawHttp2.frame(type, flags, stream, payload));
  }
}
