package io.kvorum.simulation.machine;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.util.ArrayDeque;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// One end of a non-blocking TCP connection, with flow control, half-closes, and resets.
final class SimulatedSocket extends SocketChannel implements SimulatedSelector.Selectable {
  private static final long RETRANSMISSION_NANOS = 200_000_000;

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedProcess process;
  private final SimulatedNetwork network;
  private final Socket view = new View();
  private final ArrayDeque<Segment> inFlight = new ArrayDeque<>(); // from this end
  private final ArrayDeque<ByteBuffer> received = new ArrayDeque<>();
  private Runnable changeListener = () -> {};
  private @Nullable InetSocketAddress local;
  private @Nullable InetSocketAddress remote;
  private @Nullable SimulatedSocket peer;
  private int unreadByPeerBytes;
  private long busyUntilNanos; // when the link has carried all that was sent
  private int lingerSeconds = -1;
  private boolean isConnecting;
  private boolean isRefused;
  private boolean hasReceivedFin;
  private boolean hasSentFin;
  private boolean isReset;
  private boolean isGone;

  private enum Kind {
    DATA,
    FIN,
    RESET
  }

  private record Segment(Kind kind, ByteBuffer bytes, long arrivalNanos) {}

  SimulatedSocket(SelectorProvider provider, SimulatedProcess process) {
    super(provider);
    this.process = process;
    this.network = process.host().network();
  }

  SimulatedProcess process() {
    return process;
  }

  @Override
  public boolean connect(SocketAddress address) {
    local = network.ephemeralAddress(process.host());
    remote = (InetSocketAddress) address;
    isConnecting = true;
    network.sockets().add(this);
    scheduler.after(2 * latencyNanos(), this::shakeHands);
    return false;
  }

  private void shakeHands() {
    InetSocketAddress target = requireNonNull(remote);
    if (isGone) {
      return;
    }
    if (!network.canConnect(process.host(), target.getAddress())) {
      scheduler.after(5 * RETRANSMISSION_NANOS, this::shakeHands);
      return;
    }
    network.findListener(target).ifPresentOrElse(this::establish, () -> isRefused = true);
    changeListener.run();
  }

  private void establish(SimulatedListener listener) {
    SimulatedSocket accepted = new SimulatedSocket(provider(), listener.process());
    accepted.local = remote;
    accepted.remote = local;
    accepted.peer = this;
    peer = accepted;
    network.sockets().add(accepted);
    listener.enqueue(accepted);
  }

  @Override
  public boolean finishConnect() throws IOException {
    if (isRefused) {
      close();
      throw new ConnectException("Connection refused");
    }
    isConnecting = peer == null;
    return !isConnecting;
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int count) throws IOException {
    checkUsable();
    if (hasSentFin) {
      throw new ClosedChannelException();
    }
    int wanted = 0;
    for (int i = offset; i < offset + count; i++) {
      wanted += sources[i].remaining();
    }
    ByteBuffer bytes =
        ByteBuffer.allocate(Math.min(wanted, network.windowBytes() - unreadByPeerBytes));
    for (int i = offset; bytes.hasRemaining(); i++) {
      transfer(sources[i], bytes);
    }
    if (bytes.capacity() > 0) {
      unreadByPeerBytes += bytes.capacity();
      send(Kind.DATA, bytes.flip());
      process.host().chargeSend(requireNonNull(local).getPort(), bytes.capacity());
    }
    return bytes.capacity();
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    return (int) write(new ByteBuffer[] {source}, 0, 1);
  }

  private static int transfer(ByteBuffer from, ByteBuffer to) {
    int length = Math.min(from.remaining(), to.remaining());
    to.put(to.position(), from, from.position(), length);
    to.position(to.position() + length);
    from.position(from.position() + length);
    return length;
  }

  private void send(Kind kind, ByteBuffer bytes) {
    if (peer != null && process.host().hasPower()) {
      busyUntilNanos =
          Math.max(busyUntilNanos, scheduler.nowNanos())
              + peer.process.host().nanosToReceive(bytes.remaining());
      long arrivalNanos = busyUntilNanos + latencyNanos();
      inFlight.add(new Segment(kind, bytes, arrivalNanos));
      if (inFlight.size() == 1) {
        scheduler.after(arrivalNanos - scheduler.nowNanos(), this::deliver);
      }
    }
  }

  private long latencyNanos() {
    return network.latencyNanos(process.host(), requireNonNull(remote).getAddress());
  }

  private void deliver() {
    SimulatedSocket target = requireNonNull(peer);
    if (!network.canReach(process.host(), requireNonNull(remote).getAddress())) {
      if (!inFlight.isEmpty()) {
        scheduler.after(RETRANSMISSION_NANOS, this::deliver);
      }
      return;
    }
    while (!inFlight.isEmpty() && inFlight.peek().arrivalNanos() <= scheduler.nowNanos()) {
      target.receive(inFlight.remove());
    }
    if (!inFlight.isEmpty()) {
      scheduler.after(inFlight.peek().arrivalNanos() - scheduler.nowNanos(), this::deliver);
    }
    target.changeListener.run();
  }

  private void receive(Segment segment) {
    switch (segment.kind()) {
      case DATA -> {
        if (isGone) {
          send(Kind.RESET, segment.bytes());
        } else {
          received.add(segment.bytes());
        }
      }
      case FIN -> hasReceivedFin = true;
      case RESET -> isReset = true;
    }
  }

  /// Sometimes returns only a part of what has arrived.
  @Override
  public int read(ByteBuffer target) throws IOException {
    if (received.isEmpty()) {
      checkUsable();
      return hasReceivedFin ? -1 : 0;
    }
    int length = 0;
    int limit = target.limit();
    if (scheduler.chance(0.01)) {
      target.limit(Math.min(limit, target.position() + 1 + scheduler.random().nextInt(64)));
    }
    while (!received.isEmpty() && target.hasRemaining()) {
      length += transfer(received.peek(), target);
      if (!received.peek().hasRemaining()) {
        received.remove();
      }
    }
    target.limit(limit);
    SimulatedSocket sender = requireNonNull(peer);
    sender.unreadByPeerBytes -= length;
    sender.changeListener.run();
    return length;
  }

  @Override
  public long read(ByteBuffer[] targets, int offset, int count) throws IOException {
    return read(targets[offset]);
  }

  private void checkUsable() throws IOException {
    if (!isOpen()) {
      throw new ClosedChannelException();
    }
    if (isReset || isGone) {
      throw new SocketException("Connection reset");
    }
  }

  @Override
  public int readyOps() {
    if (isConnecting) {
      return isRefused || peer != null ? SelectionKey.OP_CONNECT : 0;
    }
    return (isReset || hasReceivedFin || !received.isEmpty() ? SelectionKey.OP_READ : 0)
        | (isReset || unreadByPeerBytes < network.windowBytes() ? SelectionKey.OP_WRITE : 0);
  }

  @Override
  public void onChange(Runnable listener) {
    changeListener = listener;
  }

  /// Resets both ends at once, as a middlebox does.
  void breakConnection() {
    if (peer != null) {
      for (SimulatedSocket end : new SimulatedSocket[] {this, peer}) {
        end.inFlight.clear();
        end.isReset = true;
        end.changeListener.run();
      }
    }
  }

  /// Does what the kernel does when the socket is closed.
  void disconnect() {
    if (!isGone) {
      isGone = true;
      network.sockets().remove(this);
      if (!process.host().hasPower()) {
        inFlight.clear();
      }
      send(
          received.isEmpty() && lingerSeconds != 0 ? Kind.FIN : Kind.RESET, ByteBuffer.allocate(0));
    }
  }

  @Override
  protected void implCloseSelectableChannel() {
    disconnect();
  }

  @Override
  public SocketChannel shutdownOutput() {
    hasSentFin = true;
    send(Kind.FIN, ByteBuffer.allocate(0));
    return this;
  }

  @Override
  public SocketChannel shutdownInput() {
    return this;
  }

  @Override
  public boolean isConnected() {
    return peer != null && !isConnecting && isOpen();
  }

  @Override
  public boolean isConnectionPending() {
    return isConnecting;
  }

  @Override
  public @Nullable SocketAddress getLocalAddress() {
    return local;
  }

  @Override
  public @Nullable SocketAddress getRemoteAddress() {
    return remote;
  }

  @Override
  public SocketChannel bind(SocketAddress address) {
    return this;
  }

  @Override
  protected void implConfigureBlocking(boolean isBlocking) {}

  @Override
  public <T> SocketChannel setOption(SocketOption<T> name, T value) {
    return this;
  }

  @Override
  public <T> T getOption(SocketOption<T> name) throws IOException {
    throw new IOException("options are not simulated");
  }

  @Override
  public Set<SocketOption<?>> supportedOptions() {
    return Set.of();
  }

  @Override
  public Socket socket() {
    return view;
  }

  /// The methods of [Socket] that Netty uses. It is never connected itself.
  @SuppressWarnings("UnsynchronizedOverridesSynchronized")
  private final class View extends Socket {
    @Override
    public @Nullable SocketAddress getLocalSocketAddress() {
      return local;
    }

    @Override
    public @Nullable SocketAddress getRemoteSocketAddress() {
      return remote;
    }

    @Override
    public boolean isOutputShutdown() {
      return hasSentFin;
    }

    @Override
    public int getSendBufferSize() {
      return network.windowBytes();
    }

    @Override
    public int getSoLinger() {
      return lingerSeconds;
    }

    @Override
    public void setSoLinger(boolean isOn, int seconds) {
      lingerSeconds = isOn ? seconds : -1;
    }

    @Override
    public void setTcpNoDelay(boolean isOn) {}

    @Override
    public void setKeepAlive(boolean isOn) {}
  }
}
