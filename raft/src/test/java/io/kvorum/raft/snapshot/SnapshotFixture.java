package io.kvorum.raft.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.FileOperations;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogOptions.SyncMode;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// Member 1 sends its state machine's state to member 2 over a network supplied by the test.
public final class SnapshotFixture implements AutoCloseable {
  public static final MemberId SENDER = new MemberId(1);
  public static final MemberId RECEIVER = new MemberId(2);
  static final long TERM = 7;

  public static final SnapshotLimits LIMITS =
      new SnapshotLimits(
          100,
          1L << 30,
          Duration.ofSeconds(20),
          SnapshotLimits.defaults().resumeTimeout(),
          Duration.ofNanos(1));

  public final SnapshotDirectory senderDirectory;
  public final SnapshotDirectory receiverDirectory;
  public final FakeStateMachine senderState = new FakeStateMachine();
  public final FakeStateMachine receiverState = new FakeStateMachine();
  public volatile SnapshotReceiver receiver;
  final OutgoingSnapshotRegistry outgoing;
  public final SnapshotSender sender;

  /// Offers delivered to the receiver's core.
  final BlockingQueue<Envelope> offered = new LinkedBlockingQueue<>();

  /// Notifications delivered to the sender's core.
  final BlockingQueue<SnapshotMetadata> ready = new LinkedBlockingQueue<>();

  final BlockingQueue<Delivery> results = new LinkedBlockingQueue<>();
  volatile boolean isCoreBusy;
  volatile ToLongFunction<Path> receiverSpace = FileOperations::usableBytes;
  private final Semaphore timeouts = new Semaphore(0);
  volatile boolean isReceiverUp = true;
  volatile boolean isWorthResuming = true;
  volatile boolean isDiskNeeded;
  private final LongSupplier systemClock = System::nanoTime;
  private final AtomicLong skippedNanos = new AtomicLong();

  public SnapshotFixture(Path directory, SnapshotConnector network) throws IOException {
    this(directory, network, LIMITS);
  }

  SnapshotFixture(Path directory, SnapshotConnector network, SnapshotLimits limits)
      throws IOException {
    senderDirectory = SnapshotDirectory.open(directory.resolve("sender"));
    receiverDirectory =
        SnapshotDirectory.open(
            directory.resolve("receiver"),
            SyncMode.ALWAYS,
            path -> receiverSpace.applyAsLong(path));
    receiver = newReceiver(receiverDirectory);
    outgoing =
        new OutgoingSnapshotRegistry(
            SENDER, 3, senderDirectory, senderState, new Peers(), limits, this::senderNanos);
    sender =
        new SnapshotSender(
            outgoing,
            network,
            new RecordingCallbacks(),
            SnapshotTransferListener.NONE,
            limits,
            this::senderNanos);
  }

  private SnapshotReceiver newReceiver(SnapshotDirectory directory) {
    return new SnapshotReceiver(
        RECEIVER,
        SnapshotMessage.Kind.CATCH_UP,
        directory,
        receiverState,
        offer -> !isCoreBusy && offered.add(offer),
        SnapshotTransferListener.NONE,
        System::nanoTime);
  }

  /// Replaces the receiver with one that knows only what is in `directory`.
  void restartReceiver(Path directory) throws IOException {
    receiver.close();
    receiver = newReceiver(SnapshotDirectory.open(directory.resolve("receiver")));
  }

  /// Makes the receiver's verification last until the sender's read has timed out this often.
  public void verifyForTimeouts(int count) {
    receiverState.onVerify =
        () -> {
          var _ = timeouts.drainPermits();
          try {
            assertThat(timeouts.tryAcquire(count, 30, TimeUnit.SECONDS)).isTrue();
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
        };
  }

  /// Advances the sender's clock.
  void pause(Duration duration) {
    skippedNanos.addAndGet(duration.toNanos());
  }

  private long senderNanos() {
    return systemClock.getAsLong() + skippedNanos.get();
  }

  private final class Peers implements SnapshotPeers {
    @Override
    public boolean hasBeenUpFor(MemberId peer, Duration duration) {
      timeouts.release();
      return isReceiverUp;
    }

    @Override
    public void onInterrupted(MemberId peer, long index) {}

    @Override
    public boolean isDiskNeeded() {
      return isDiskNeeded;
    }

    @Override
    public boolean isWorthResuming(MemberId peer, long index, long sizeBytes) {
      return isWorthResuming;
    }
  }

  private final class RecordingCallbacks implements SnapshotSender.Callbacks {
    @Override
    public void snapshotReady(MemberId peer, long term, SnapshotMetadata marker) {
      ready.add(marker);
    }

    @Override
    public void snapshotSent(MemberId peer, long index, Delivery delivery) {
      results.add(delivery);
    }
  }

  /// A state machine whose state is a few files.
  public static final class FakeStateMachine implements SnapshotStore {
    final Map<String, byte[]> files = new TreeMap<>();
    volatile SnapshotMetadata marker = markerOf(1);
    final AtomicInteger checkpoints = new AtomicInteger();
    final AtomicInteger verifications = new AtomicInteger();
    final BlockingQueue<IOException> diskFailures = new LinkedBlockingQueue<>();
    volatile boolean isFailing;
    volatile Runnable onVerify = () -> {};

    /// The size of a sparse file that the smallest checkpoints lack, or 0 for none.
    volatile long optionalBytes;

    /// Sets the state as of the given index.
    public void advanceTo(long index, Map<String, byte[]> state) {
      files.clear();
      files.putAll(state);
      marker = markerOf(index);
    }

    @Override
    public SnapshotMetadata checkpoint(Path directory, Extent extent) throws IOException {
      checkpoints.incrementAndGet();
      Files.createDirectory(directory);
      if (isFailing) {
        throw new IOException("no");
      }
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        Files.write(directory.resolve(file.getKey()), file.getValue());
      }
      if (optionalBytes > 0 && extent == Extent.USUAL) {
        try (var optional = new RandomAccessFile(directory.resolve("optional").toFile(), "rw")) {
          optional.setLength(optionalBytes);
        }
      }
      return marker;
    }

    @Override
    public void verify(Path directory, SnapshotMetadata expected) throws IOException {
      onVerify.run();
      if (isFailing) {
        throw new IOException("not what was promised");
      }
    }

    @Override
    public void verifyOutgoing(Path directory) {
      verifications.incrementAndGet();
    }

    @Override
    public void onDiskFailure(IOException cause) {
      diskFailures.add(cause);
    }

    @Override
    public long appliedIndex() {
      return marker.id().index();
    }
  }

  public static SnapshotMetadata markerOf(long index) {
    return new SnapshotMetadata(
        new EntryId(5, index), Configuration.ofVoters(List.of(SENDER, RECEIVER)));
  }

  static Envelope offerOf(SnapshotMetadata marker) {
    return new Envelope(SENDER, RECEIVER, TERM, new SnapshotOffer(marker));
  }

  /// Acts as the core for one transfer: requests a snapshot, offers it and awaits the result.
  public Delivery deliver() throws InterruptedException {
    sender.requestSnapshot(new SnapshotRequest(RECEIVER, TERM, 1));
    sender.offer(offerOf(next(ready)));
    return next(results);
  }

  static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    T next = queue.poll(30, TimeUnit.SECONDS);
    assertThat(next).as("timed out waiting for an element").isNotNull();
    return next;
  }

  /// Asserts that the receiver has exactly the sender's files and that its core was notified.
  public void assertDelivered() throws InterruptedException {
    SnapshotMetadata marker = senderState.marker;
    assertThat(next(offered)).isEqualTo(offerOf(marker));
    Map<String, byte[]> arrived = contents(receiverDirectory.received(marker.id()).orElseThrow());
    assertThat(arrived.keySet()).isEqualTo(senderState.files.keySet());
    arrived.forEach((name, bytes) -> assertThat(bytes).isEqualTo(senderState.files.get(name)));
  }

  static Map<String, byte[]> contents(Path directory) {
    Map<String, byte[]> files = new TreeMap<>();
    for (String name : names(directory)) {
      try {
        files.put(name, Files.readAllBytes(directory.resolve(name)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return files;
  }

  static List<String> names(Path directory) {
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.map(path -> path.getFileName().toString()).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns bytes that vary by position.
  public static byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    for (int i = 0; i < count; i++) {
      bytes[i] = (byte) (i * 31 + (i >> 8));
    }
    return bytes;
  }

  List<Path> outgoing(Path directory) {
    List<Path> outgoing = new ArrayList<>();
    for (String name : names(directory.resolve("sender"))) {
      outgoing.add(directory.resolve("sender").resolve(name));
    }
    return outgoing;
  }

  @Override
  public void close() {
    sender.close();
    receiver.close();
  }
}
