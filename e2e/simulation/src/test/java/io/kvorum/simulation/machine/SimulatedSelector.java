package io.kvorum.simulation.machine;

import java.net.ProtocolFamily;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.Pipe;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.AbstractSelectableChannel;
import java.nio.channels.spi.AbstractSelectionKey;
import java.nio.channels.spi.AbstractSelector;
import java.nio.channels.spi.SelectorProvider;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// A selector for the channels of the [SimulatedNetwork].
final class SimulatedSelector extends AbstractSelector {
  private static final int POLLS_PER_YIELD = 8;

  private final List<Key> keys = new ArrayList<>();
  private final Set<SelectionKey> selected = new LinkedHashSet<>();
  private @Nullable Thread waiter;
  private boolean isWokenUp;
  private int polls;

  /// The JVM's only source of sockets. Named in [SimulatorJvm].
  public static final class Provider extends SelectorProvider {
    @Override
    public AbstractSelector openSelector() {
      return new SimulatedSelector(this);
    }

    @Override
    public ServerSocketChannel openServerSocketChannel() {
      return new SimulatedListener(this);
    }

    @Override
    public SocketChannel openSocketChannel() {
      return new SimulatedSocket(this, SimulatedProcess.current());
    }

    @Override
    public DatagramChannel openDatagramChannel() {
      throw new IllegalStateException("UDP is not simulated");
    }

    @Override
    public DatagramChannel openDatagramChannel(ProtocolFamily family) {
      return openDatagramChannel();
    }

    @Override
    public Pipe openPipe() {
      throw new IllegalStateException("pipes are not simulated");
    }
  }

  /// A channel that can be registered with one selector.
  interface Selectable {
    int readyOps();

    /// Sets what to call when [#readyOps] may have gained a bit.
    void onChange(Runnable listener);
  }

  private SimulatedSelector(SelectorProvider provider) {
    super(provider);
  }

  @Override
  protected SelectionKey register(AbstractSelectableChannel channel, int ops, Object attachment) {
    Key key = new Key(channel, ops);
    key.attach(attachment);
    keys.add(key);
    key.source.onChange(key::wakeUpIfReady);
    return key;
  }

  @Override
  public Set<SelectionKey> keys() {
    return new LinkedHashSet<>(keys);
  }

  @Override
  public Set<SelectionKey> selectedKeys() {
    return selected;
  }

  /// Netty spins on this when a timer is almost due, so time has to pass now and then.
  @Override
  public int selectNow() {
    if (++polls % POLLS_PER_YIELD == 0) {
      Scheduler.current().sleep(1);
    }
    isWokenUp = false;
    return poll();
  }

  @Override
  public int select() {
    return select(0);
  }

  @Override
  public int select(long timeoutMillis) {
    long deadlineNanos = Clocks.nanoTime() + timeoutMillis * 1_000_000;
    while (poll() == 0 && !isWokenUp && !Thread.currentThread().isInterrupted()) {
      long remainingNanos = deadlineNanos - Clocks.nanoTime();
      if (timeoutMillis > 0 && remainingNanos <= 0) {
        break;
      }
      waiter = Thread.currentThread();
      if (timeoutMillis == 0) {
        LockSupport.park();
      } else {
        LockSupport.parkNanos(remainingNanos);
      }
      waiter = null;
    }
    isWokenUp = false;
    return selected.size();
  }

  private int poll() {
    if (!cancelledKeys().isEmpty()) {
      keys.stream().filter(key -> !key.isValid()).forEach(this::deregister);
      keys.removeAll(cancelledKeys());
      selected.removeAll(cancelledKeys());
      cancelledKeys().clear();
    }
    for (Key key : keys) {
      key.readyOps = key.source.readyOps() & key.interestOps;
      if (key.readyOps != 0) {
        selected.add(key);
      }
    }
    return selected.size();
  }

  @Override
  public Selector wakeup() {
    isWokenUp = true;
    LockSupport.unpark(waiter);
    return this;
  }

  @Override
  protected void implCloseSelector() {
    keys.forEach(this::deregister);
    keys.clear();
  }

  private final class Key extends AbstractSelectionKey {
    final AbstractSelectableChannel channel;
    final Selectable source;
    int interestOps;
    int readyOps;

    Key(AbstractSelectableChannel channel, int interestOps) {
      this.channel = channel;
      this.source = (Selectable) channel;
      this.interestOps = interestOps;
    }

    void wakeUpIfReady() {
      if ((source.readyOps() & interestOps) != 0) {
        LockSupport.unpark(waiter);
      }
    }

    @Override
    public SelectableChannel channel() {
      return channel;
    }

    @Override
    public Selector selector() {
      return SimulatedSelector.this;
    }

    @Override
    public int interestOps() {
      return interestOps;
    }

    @Override
    public SelectionKey interestOps(int ops) {
      if (!isValid()) {
        throw new CancelledKeyException();
      }
      interestOps = ops;
      return this;
    }

    @Override
    public int readyOps() {
      return readyOps;
    }
  }
}
