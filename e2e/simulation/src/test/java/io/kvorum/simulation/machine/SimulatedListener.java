package io.kvorum.simulation.machine;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.util.ArrayDeque;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A non-blocking listening socket. It ignores all options.
final class SimulatedListener extends ServerSocketChannel implements SimulatedSelector.Selectable {
  private final SimulatedProcess process = SimulatedProcess.current();
  private final SimulatedNetwork network = process.host().network();
  private final ArrayDeque<SimulatedSocket> backlog = new ArrayDeque<>();
  private @Nullable SocketAddress address;
  private Runnable changeListener = () -> {};

  SimulatedListener(SelectorProvider provider) {
    super(provider);
  }

  SimulatedProcess process() {
    return process;
  }

  @Override
  public ServerSocketChannel bind(SocketAddress local, int backlogLimit) throws BindException {
    if (network.findListener((InetSocketAddress) local).isPresent()) {
      throw new BindException("Address already in use");
    }
    address = local;
    network.listeners().add(this);
    return this;
  }

  void enqueue(SimulatedSocket accepted) {
    backlog.add(accepted);
    changeListener.run();
  }

  @Override
  public @Nullable SocketChannel accept() {
    return backlog.poll();
  }

  @Override
  public int readyOps() {
    return backlog.isEmpty() ? 0 : SelectionKey.OP_ACCEPT;
  }

  @Override
  public void onChange(Runnable listener) {
    changeListener = listener;
  }

  @Override
  protected void implCloseSelectableChannel() {
    network.listeners().remove(this);
    backlog.forEach(SimulatedSocket::breakConnection);
  }

  @Override
  public @Nullable SocketAddress getLocalAddress() {
    return address;
  }

  @Override
  public ServerSocket socket() {
    try {
      return new ServerSocket() {
        @Override
        public boolean isBound() {
          return address != null;
        }

        @Override
        public @Nullable SocketAddress getLocalSocketAddress() {
          return address;
        }

        @Override
        public void setReuseAddress(boolean isOn) {}
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  protected void implConfigureBlocking(boolean isBlocking) {}

  @Override
  public <T> ServerSocketChannel setOption(SocketOption<T> name, T value) {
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
}
