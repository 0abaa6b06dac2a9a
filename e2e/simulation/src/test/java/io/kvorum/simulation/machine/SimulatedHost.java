package io.kvorum.simulation.machine;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/// A computer, with an address, a disk, and clocks of its own.
public final class SimulatedHost {
  private static final long START_UNIX_NANOS = 1_800_000_000_000_000_000L;

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedNetwork network;
  private final String name;
  private final InetAddress address;
  private final double clockRate;
  private final long monotonicOffsetNanos = scheduler.random().nextLong(1L << 50);
  private final List<SimulatedProcess> processes = new ArrayList<>();
  private SimulatedDisk disk = new SimulatedDisk();
  private long wallOffsetNanos;
  private int costlyPort;
  private long nanosPerByte;
  private long receivedBytesPerSecond = Long.MAX_VALUE;
  private boolean hasPower = true;

  SimulatedHost(SimulatedNetwork network, String name, InetAddress address, double clockRate) {
    this.network = network;
    this.name = name;
    this.address = address;
    this.clockRate = clockRate;
  }

  public String name() {
    return name;
  }

  public InetAddress address() {
    return address;
  }

  SimulatedNetwork network() {
    return network;
  }

  Thread carrier() {
    return network.carrier();
  }

  public SimulatedDisk disk() {
    return disk;
  }

  /// Replaces the disk. No process may be running.
  public void mount(SimulatedDisk replacement) {
    disk = replacement;
  }

  /// Starts a process without threads, and turns the power on.
  public SimulatedProcess newProcess() {
    hasPower = true;
    processes.removeIf(process -> !process.isAlive());
    processes.add(new SimulatedProcess(this));
    return processes.getLast();
  }

  boolean hasPower() {
    return hasPower;
  }

  /// Kills all processes without a word to their peers, and loses some of the unsynced data.
  public void cutPower() {
    hasPower = false;
    processes.forEach(SimulatedProcess::kill);
    disk.losePower();
  }

  /// Sets how far the time of day is off. The monotonic clock is not affected.
  public void setWallClockError(long nanos) {
    wallOffsetNanos = nanos;
  }

  /// Makes a thread that sends from `port` take time for it. All other computing takes none.
  public void setSendCost(int port, long nanosPerByte) {
    this.costlyPort = port;
    this.nanosPerByte = nanosPerByte;
  }

  void chargeSend(int port, int bytes) {
    if (port == costlyPort) {
      scheduler.sleep(bytes * nanosPerByte);
    }
  }

  /// Limits how fast each connection delivers to this host.
  public void limitBandwidth(long bytesPerSecond) {
    receivedBytesPerSecond = bytesPerSecond;
  }

  long nanosToReceive(int bytes) {
    return bytes * 1_000_000_000L / receivedBytesPerSecond;
  }

  private long uptimeNanos() {
    return (long) (scheduler.nowNanos() * clockRate);
  }

  /// Starts anywhere, as [System#nanoTime] may.
  long monotonicNanos() {
    return monotonicOffsetNanos + uptimeNanos();
  }

  long unixNanos() {
    return START_UNIX_NANOS + wallOffsetNanos + uptimeNanos();
  }

  long toTrueNanos(long localNanos) {
    return (long) (localNanos / clockRate + 2);
  }

  @Override
  public String toString() {
    return name;
  }
}
