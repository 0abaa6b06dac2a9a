package io.kvorum.raft.snapshot;

import static io.kvorum.raft.snapshot.SnapshotFixture.bytes;
import static io.kvorum.raft.snapshot.SnapshotFixture.markerOf;
import static io.kvorum.raft.snapshot.SnapshotFixture.names;
import static io.kvorum.raft.snapshot.SnapshotFixture.next;
import static io.kvorum.raft.snapshot.SnapshotFixture.offerOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.snapshot.SnapshotMessage.Begin;
import io.kvorum.raft.snapshot.SnapshotMessage.Chunk;
import io.kvorum.raft.snapshot.SnapshotMessage.FileEnd;
import io.kvorum.raft.snapshot.SnapshotMessage.Result;
import io.kvorum.raft.snapshot.SnapshotMessage.Result.Outcome;
import io.kvorum.raft.snapshot.SnapshotMessage.Resume;
import io.kvorum.raft.snapshot.SnapshotProgress.Phase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests sender and receiver over fault-injecting connections (raft-S2, raft-S3, raft-S8, raft-S9).
class SnapshotStreamTest {
  /// Begin, 3 chunks and an end, an end, 1 chunk and an end.
  private static final int MESSAGES = 8;

  private static final Map<String, byte[]> STATE =
      Map.of("CURRENT", bytes(250), "empty", new byte[0], "table-1.sst", bytes(7));

  @TempDir private Path directory;
  private final InMemoryConnections network = new InMemoryConnections();
  private SnapshotFixture fixture;

  @BeforeEach
  void open() throws IOException {
    fixture = new SnapshotFixture(directory, _ -> network.connect(fixture.receiver));
    fixture.senderState.advanceTo(9, STATE);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /// raft-S14.
  @Test
  void optionalDataExceedsTheReceiversDisk_sentAgain_isLeftOut() throws Exception {
    fixture.senderState.optionalBytes = Files.getFileStore(directory).getTotalSpace();

    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);
    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);

    fixture.assertDelivered();
  }

  @Test
  void repairSnapshot_sentToARunningMember_neverReachesACore() {
    assertThat(fixture.sender.sendForRepair(SnapshotFixture.RECEIVER, 1, (_, _) -> 7))
        .failsWithin(Duration.ofSeconds(30))
        .withThrowableThat()
        .withMessageContaining("is not being repaired");

    assertThat(fixture.offered).isEmpty();
    assertThat(fixture.results).isEmpty();
  }

  @Test
  void snapshot_streamed_isCompleteBeforeCoreIsNotified() throws Exception {
    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);

    fixture.assertDelivered();
    while (!fixture.outgoing(directory).isEmpty()
        || fixture.outgoing.pinnedIndex() != Long.MAX_VALUE) {
      Thread.onSpinWait(); // wait for the sent snapshot to be released
    }
  }

  @Test
  void connectionBreaks_afterEachMessage_nextAttemptResumesAtMissingFiles() throws Exception {
    for (int broken = 0; broken < MESSAGES; broken++) {
      fixture.senderState.advanceTo(10 + broken, STATE);
      network.breakAfter(broken);
      assertThat(fixture.deliver())
          .as("disconnected after %d messages", broken)
          .isEqualTo(Delivery.FAILED);
      assertThat(fixture.offered).isEmpty();
      assertThat(fixture.outgoing.pinnedIndex()).isEqualTo(10 + broken);
      int complete = broken < 5 ? 0 : broken < 6 ? 1 : 2;

      network.breakAfter(Integer.MAX_VALUE);
      assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);

      fixture.assertDelivered();
      int[] messagesOfFiles = {4, 1, 2};
      int expected = 1;
      for (int file = complete; file < messagesOfFiles.length; file++) {
        expected += messagesOfFiles[file];
      }
      assertThat(network.messages()).as("after %d", broken).isEqualTo(expected);
    }
    assertThat(fixture.senderState.checkpoints.get())
        .as("each checkpoint is reused on retry")
        .isEqualTo(MESSAGES);
  }

  private static Stream<UnaryOperator<SnapshotMessage>> corruptions() {
    return Stream.of(
        message ->
            message instanceof Chunk chunk && chunk.file() == 2
                ? new Chunk(2, 0, ByteString.copyFrom(new byte[7]), chunk.checksum())
                : message,
        message ->
            message instanceof Chunk chunk && chunk.offset() == 100
                ? Chunk.of(0, 100, ByteString.copyFrom(new byte[100]))
                : message,
        message ->
            message instanceof Chunk chunk && chunk.offset() == 100
                ? new Chunk(0, 99, chunk.bytes(), chunk.checksum())
                : message,
        message ->
            message instanceof Chunk chunk && chunk.offset() == 200
                ? Chunk.of(0, 200, ByteString.copyFrom(new byte[51]))
                : message,
        message -> message instanceof Chunk chunk && chunk.offset() == 200 ? end(0) : message,
        message -> message instanceof FileEnd end && end.file() == 1 ? end(0) : message,
        message -> message instanceof FileEnd end && end.file() == 1 ? end(3) : message,
        message -> message instanceof FileEnd end && end.file() == 1 ? end(-1) : message,
        message -> message instanceof FileEnd end ? end(end.file()) : message,
        message -> message instanceof FileEnd ? new Resume(List.of()) : message,
        message -> message instanceof Begin ? new Result(Outcome.DELIVERED, "") : message);
  }

  private static FileEnd end(int file) {
    return new FileEnd(file, 99);
  }

  @ParameterizedTest
  @MethodSource("corruptions")
  void corruptStream_neverReachesCore(UnaryOperator<SnapshotMessage> corruption) throws Exception {
    network.setTransformer(corruption);
    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);
    assertThat(fixture.offered).isEmpty();
    assertThat(fixture.receiverDirectory.received()).isEmpty();

    network.setTransformer(message -> message);
    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);

    fixture.assertDelivered();
  }

  @Test
  void filesComplete_stateMismatch_nextAttemptStartsOver() throws Exception {
    fixture.receiverState.isFailing = true;
    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);
    assertThat(fixture.offered).isEmpty();

    fixture.receiverState.isFailing = false;
    network.breakAfter(Integer.MAX_VALUE);
    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);

    assertThat(network.messages()).isEqualTo(MESSAGES);
    fixture.assertDelivered();
  }

  @Test
  void coreBusy_offerRejected_isRetriedWithoutResendingFiles() throws Exception {
    fixture.isCoreBusy = true;
    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);

    fixture.isCoreBusy = false;
    network.breakAfter(Integer.MAX_VALUE);
    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);

    assertThat(network.messages()).as("only the offer is sent").isEqualTo(1);
    fixture.assertDelivered();
  }

  @Test
  void receiverIsAhead_streamed_getsOfferWithoutFiles() throws Exception {
    fixture.receiverState.marker = markerOf(9);

    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);

    assertThat(next(fixture.offered)).isEqualTo(offerOf(markerOf(9)));
    assertThat(fixture.receiverDirectory.received()).isEmpty();
  }

  @Test
  void newerSnapshot_afterInterruptedOne_replacesItsFiles() throws Exception {
    network.breakAfter(5); // the first file is complete
    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);
    awaitFirstFile();
    fixture.senderState.advanceTo(20, Map.of("CURRENT", bytes(3)));
    network.breakAfter(Integer.MAX_VALUE);

    fixture.sender.requestSnapshot(
        new SnapshotRequest(SnapshotFixture.RECEIVER, SnapshotFixture.TERM, 20));
    fixture.sender.offer(offerOf(next(fixture.ready)));

    assertThat(next(fixture.results)).isEqualTo(Delivery.DELIVERED);
    fixture.assertDelivered();
  }

  @Test
  void offerWithoutCheckpoint_isReportedAsFailed() throws Exception {
    fixture.sender.offer(offerOf(markerOf(4)));

    assertThat(next(fixture.results)).isEqualTo(Delivery.FAILED);
  }

  @Test
  void checkpointFails_isRetriedOnNextRequest() throws Exception {
    fixture.senderState.isFailing = true;
    fixture.sender.requestSnapshot(
        new SnapshotRequest(SnapshotFixture.RECEIVER, SnapshotFixture.TERM, 1));
    while (fixture.senderState.checkpoints.get() == 0) {
      Thread.onSpinWait();
    }
    fixture.senderState.isFailing = false;

    SnapshotMetadata marker = null;
    while (marker == null) {
      fixture.sender.requestSnapshot(
          new SnapshotRequest(SnapshotFixture.RECEIVER, SnapshotFixture.TERM, 1));
      marker = fixture.ready.poll(10, TimeUnit.MILLISECONDS);
    }

    assertThat(marker).isEqualTo(markerOf(9));
  }

  @Test
  void senderCloses_streamInProgress_isReportedAsFailed() throws Exception {
    fixture.sender.requestSnapshot(
        new SnapshotRequest(SnapshotFixture.RECEIVER, SnapshotFixture.TERM, 1));
    SnapshotMetadata marker = next(fixture.ready);
    network.setTransformer(message -> message instanceof FileEnd ? stop(message) : message);

    fixture.sender.offer(offerOf(marker));

    assertThat(next(fixture.results)).isEqualTo(Delivery.FAILED);
    assertThat(fixture.offered).isEmpty();
  }

  private SnapshotMessage stop(SnapshotMessage message) {
    Thread stopping = Thread.ofPlatform().start(fixture.sender::close);
    while (stopping.getState() != Thread.State.WAITING
        && stopping.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    return message;
  }

  // raft-S2: the recipient would be left outside of its own group.
  @Test
  void configurationWithoutTheReceiver_streamed_isRejected() throws Exception {
    SnapshotMetadata marker =
        new SnapshotMetadata(
            new EntryId(5, 9), Configuration.ofVoters(List.of(SnapshotFixture.SENDER)));

    assertRejected(offerOf(marker));
  }

  @Test
  void offerFromOtherMember_streamed_isRejected() throws Exception {
    assertRejected(
        new Envelope(new MemberId(3), SnapshotFixture.RECEIVER, 7, new SnapshotOffer(markerOf(9))));
  }

  private void assertRejected(Envelope offer) throws IOException {
    try (SnapshotConnection connection = network.connect(fixture.receiver)) {
      connection.send(
          new Begin(
              SnapshotMessage.Kind.CATCH_UP, offer, new SnapshotId(offer.from(), 1, 1), List.of()));

      assertThat(connection.receive())
          .isInstanceOfSatisfying(
              Result.class, result -> assertThat(result.outcome()).isEqualTo(Outcome.REJECTED));
    }
    assertThat(fixture.offered).isEmpty();
  }

  @Test
  void twoStreams_higherTermSupersedesLower() throws Exception {
    SnapshotConnection earlier = network.connect(fixture.receiver);
    earlier.send(beginOf(7));
    assertThat(earlier.receive()).isEqualTo(new Resume(List.of()));
    SnapshotConnection later = network.connect(fixture.receiver);

    later.send(beginOf(8));

    assertThat(later.receive()).isEqualTo(new Resume(List.of()));
    assertThatThrownBy(earlier::receive).isInstanceOf(IOException.class);
    SnapshotConnection tooLate = network.connect(fixture.receiver);
    tooLate.send(beginOf(7));
    assertThat(tooLate.receive()).isInstanceOf(Result.class);
  }

  private static Begin beginOf(long term) {
    return new Begin(
        SnapshotMessage.Kind.CATCH_UP,
        new Envelope(
            SnapshotFixture.SENDER, SnapshotFixture.RECEIVER, term, new SnapshotOffer(markerOf(9))),
        new SnapshotId(SnapshotFixture.SENDER, term, 1),
        List.of(new SnapshotFile("a", 5)));
  }

  private void awaitFirstFile() {
    while (!Files.exists(fixture.receiverDirectory.incoming().resolve("CURRENT"))) {
      Thread.onSpinWait();
    }
  }

  private void interruptAfterFirstFile() throws InterruptedException {
    network.breakAfter(5);
    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);
    awaitFirstFile();
    network.breakAfter(Integer.MAX_VALUE);
  }

  private void assertDeliveredWith(int messages) throws InterruptedException {
    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);
    fixture.assertDelivered();
    assertThat(network.messages()).isEqualTo(messages);
  }

  @Test
  void transfer_passesThroughItsPhases_reportsEach() throws Exception {
    interruptAfterFirstFile();
    while (fixture.receiver.progress().orElseThrow().phase() != Phase.INTERRUPTED) {
      Thread.onSpinWait();
    }
    List<SnapshotProgress> verifying = new CopyOnWriteArrayList<>();
    fixture.receiverState.onVerify = () -> fixture.receiver.progress().ifPresent(verifying::add);

    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);

    assertThat(verifying).containsExactly(new SnapshotProgress(Phase.VERIFYING, 9, 257, 257));
    assertThat(fixture.receiver.progress()).isEmpty();
  }

  @Test
  void snapshotDoesNotFit_rejected_isReportedUntilTheMemberHasCaughtUp() throws Exception {
    fixture.senderState.optionalBytes = Files.getFileStore(directory).getTotalSpace();

    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);

    assertThat(fixture.receiver.progress().map(SnapshotProgress::phase)).contains(Phase.NO_SPACE);
    fixture.receiverState.marker = markerOf(9);
    assertThat(fixture.receiver.progress()).isEmpty();
  }

  /// raft-S14. The disk is asked for the offer, and then for each of the four chunks.
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void othersTakeTheSpace_beforeAnyChunk_transferPausesUntilThereIsRoom(int chunk)
      throws Exception {
    AtomicInteger asked = new AtomicInteger();
    fixture.receiverSpace = _ -> asked.getAndIncrement() < chunk ? 257 : 6;

    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);
    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);
    assertThat(fixture.receiver.progress().map(SnapshotProgress::phase)).contains(Phase.NO_SPACE);

    fixture.receiverSpace = _ -> 257;
    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);
    fixture.assertDelivered();
  }

  @Test
  void receiverIsSilentButConnected_readsTimeOut_senderKeepsWaiting() throws Exception {
    network.timeOutBeforeResponses(100);

    assertDeliveredWith(MESSAGES);
  }

  @Test
  void receiverIsSilentAndGone_readTimesOut_transferFails() throws Exception {
    network.timeOutBeforeResponses(1);
    fixture.isReceiverUp = false;

    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);
  }

  @Test
  void interruptedTransfer_pauseOfTenMinutes_resumes() throws Exception {
    interruptAfterFirstFile();

    fixture.pause(Duration.ofMinutes(10));

    assertDeliveredWith(MESSAGES - 4);
  }

  @Test
  void interruptedTransfer_noLongerWorthResuming_startsOver() throws Exception {
    interruptAfterFirstFile();

    fixture.isWorthResuming = false;
    fixture.pause(Duration.ofMinutes(1));

    assertDeliveredWith(MESSAGES);
  }

  @Test
  void interruptedTransfer_receiverRestartsWithAPartialFile_resumes() throws Exception {
    interruptAfterFirstFile();

    fixture.restartReceiver(directory);
    Files.write(fixture.receiverDirectory.incoming().resolve(".partial-2"), new byte[7]);

    assertDeliveredWith(MESSAGES - 4);
  }

  @Test
  void interruptedTransfer_receiverCatchesUpOtherwise_deletesItsFiles() throws Exception {
    interruptAfterFirstFile();
    fixture.restartReceiver(directory);

    fixture.receiver.discardUpTo(8);
    assertThat(names(directory.resolve("receiver"))).containsExactly("incoming");
    fixture.receiver.discardUpTo(9);
    assertThat(names(directory.resolve("receiver"))).isEmpty();
  }

  @Test
  void interruptedTransfer_senderRestarts_deletesItsCheckpoint() throws Exception {
    interruptAfterFirstFile();
    assertThat(names(directory.resolve("sender"))).hasSize(1);

    SnapshotDirectory.open(directory.resolve("sender"));

    assertThat(names(directory.resolve("sender"))).isEmpty();
  }

  @Test
  void rateLimiter_manyChunks_neverExceedsRate() {
    long[] now = {0};
    SnapshotRateLimiter snapshotRateLimiter = new SnapshotRateLimiter(1000, () -> now[0]);

    assertThat(snapshotRateLimiter.reserve(500)).isZero();
    assertThat(snapshotRateLimiter.reserve(500)).isEqualTo(Duration.ofMillis(500).toNanos());
    now[0] = Duration.ofSeconds(5).toNanos();
    assertThat(snapshotRateLimiter.reserve(100)).isEqualTo(now[0]);
    assertThat(snapshotRateLimiter.reserve(1)).isEqualTo(now[0] + Duration.ofMillis(100).toNanos());
  }

  @Test
  void receiverRejectsTheFiles_streamed_senderVerifiesItsCheckpoint() throws Exception {
    fixture.receiverState.isFailing = true;

    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);

    assertThat(fixture.senderState.verifications).hasValue(1);
    assertThat(fixture.receiverState.diskFailures).isEmpty();
  }

  /// raft-S15. A verification would take the missing files for damage, and stop the sender.
  @Test
  void senderIsShortOfSpace_filesSentButRejected_deletesThemAndStartsOver() throws Exception {
    fixture.isDiskNeeded = true;
    fixture.receiverState.isFailing = true;
    fixture.receiverState.onVerify =
        () -> {
          while (Files.exists(fixture.senderDirectory.outgoing(1).resolve("CURRENT"))) {
            LockSupport.parkNanos(10_000_000);
          }
        };

    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);

    assertThat(fixture.senderState.verifications).hasValue(0);
    fixture.receiverState.isFailing = false;
    assertThat(fixture.deliver()).isEqualTo(Delivery.DELIVERED);
    fixture.assertDelivered();
  }

  @Test
  void receiverCannotWrite_streamed_reportsDiskFailure() throws Exception {
    Files.delete(directory.resolve("receiver"));
    Files.createFile(directory.resolve("receiver"));

    assertThat(fixture.deliver()).isEqualTo(Delivery.FAILED);

    assertThat(SnapshotFixture.next(fixture.receiverState.diskFailures))
        .hasMessageContaining("receiver");
  }
}
