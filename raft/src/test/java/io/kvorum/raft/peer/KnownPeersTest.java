package io.kvorum.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.FaultyFiles;
import io.kvorum.raft.log.FaultyFiles.Operation;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownPeersTest {
  private static final UUID OWNER = new UUID(0x10, 0x11);
  private static final PeerIdentity SECOND =
      new PeerIdentity(100, new MemberId(2), new UUID(0x20, 0x21), 5);
  private static final PeerIdentity SECOND_RESTARTED =
      new PeerIdentity(100, new MemberId(2), new UUID(0x20, 0x21), 6).withBoot(new Boot(6, 0x61));
  private static final PeerIdentity THIRD =
      new PeerIdentity(100, new MemberId(-3), new UUID(0x30, 0x31), 1);

  /// The operations that replace the file.
  private static final List<Operation> WRITE_OPERATIONS =
      List.of(
          Operation.CREATE,
          Operation.WRITE,
          Operation.FORCE,
          Operation.RENAME,
          Operation.FORCE_DIRECTORY);

  @TempDir Path directory;
  private DirectoryFiles files;
  private Path file;

  @BeforeEach
  void openDirectory() throws IOException {
    files = DirectoryFiles.openDirectory(directory);
    file = directory.resolve(KnownPeers.FILE);
  }

  @Test
  void noFile_opened_isEmpty() throws IOException {
    KnownPeers peers = KnownPeers.open(files, OWNER);

    assertThat(peers.find(SECOND.member())).isEmpty();
  }

  @Test
  void peersRecorded_reopened_haveLatestBootEpoch() throws IOException {
    KnownPeers peers = KnownPeers.open(files, OWNER);
    peers.save(SECOND);
    peers.save(THIRD);
    peers.save(SECOND_RESTARTED);

    KnownPeers again = KnownPeers.open(files, OWNER);

    assertThat(again.find(SECOND.member())).contains(new KnownPeer(SECOND_RESTARTED));
    assertThat(again.find(THIRD.member())).contains(new KnownPeer(THIRD));
  }

  @Test
  void onePeer_written_matchesFormat4Bytes() throws IOException {
    KnownPeers.open(files, OWNER).save(SECOND);
    restart(0x77).save(SECOND_RESTARTED);

    assertThat(HexFormat.of().formatHex(Files.readAllBytes(file)))
        .isEqualTo(
            "4b56525045455253" // KVRPEERS
                + "00000004" // format
                + "00000001" // count
                + "0000000000000010"
                + "0000000000000011" // owner
                + "0000000000000002" // boot epoch
                + "0000000000000077" // boot ID
                + "01" // accepted
                + "0000000000000002" // member
                + "0000000000000020"
                + "0000000000000021" // store
                + "0000000000000006" // boot epoch
                + "0000000000000061" // boot ID
                + "00" // rejects
                + "c9c8af9d"); // CRC32C
  }

  @Test
  void format3_restarted_presentsTheEpochAfterTheAcceptedOne() throws IOException {
    Files.write(
        file,
        HexFormat.of()
            .parseHex(
                "4b56525045455253" // KVRPEERS
                    + "00000003" // format
                    + "00000001" // count
                    + "0000000000000010"
                    + "0000000000000011" // owner
                    + "0000000000000008" // accepted epoch
                    + "0000000000000002" // member
                    + "0000000000000020"
                    + "0000000000000021" // store
                    + "0000000000000005" // boot epoch
                    + "0000000000000000" // rejected epoch
                    + "d7416c5b")); // CRC32C

    KnownPeers peers = restart(0x77);

    assertThat(peers.boot()).isEqualTo(new Boot(9, 0));
    assertThat(peers.find(SECOND.member())).contains(new KnownPeer(SECOND));
  }

  @Test
  void peerRecorded_powerFails_isStillKnown() throws IOException {
    for (int seed = 0; seed < 100; seed++) {
      FaultyFiles disk = new FaultyFiles();
      KnownPeers peers = KnownPeers.open(disk, OWNER);
      peers.save(SECOND);
      peers.save(SECOND_RESTARTED);

      KnownPeers again = KnownPeers.open(disk.afterPowerLoss(new Random(seed)), OWNER);

      assertThat(again.find(SECOND.member()))
          .as("seed %d", seed)
          .contains(new KnownPeer(SECOND_RESTARTED));
    }
  }

  @Test
  void powerFails_atEveryStep_leavesTheOldFileOrTheNew() throws IOException {
    boolean isCrashing = true;
    for (int step = 1; isCrashing; step++) {
      for (int seed = 0; seed < 20; seed++) {
        FaultyFiles disk = new FaultyFiles();
        KnownPeers peers = KnownPeers.open(disk, OWNER);
        peers.save(SECOND);
        disk.crashAtStep(step);
        isCrashing = isRejected(() -> peers.save(SECOND_RESTARTED));

        KnownPeers again = KnownPeers.open(disk.afterPowerLoss(new Random(seed)), OWNER);

        assertThat(again.find(SECOND.member()))
            .as("step %d, seed %d", step, seed)
            .get()
            .extracting(known -> known.boot().epoch())
            .isIn(isCrashing ? List.of(5L, 6L) : List.of(6L));
      }
    }
  }

  private static boolean isRejected(ThrowingCallable action) {
    try {
      action.call();
      return false;
    } catch (IOException _) {
      return true;
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void samePeer_recordedAgain_writesNothing() throws IOException {
    FaultyFiles disk = new FaultyFiles();
    KnownPeers peers = KnownPeers.open(disk, OWNER);
    peers.save(SECOND);
    disk.setHook((operation, name) -> {
      throw new IOException("%s of %s is not needed".formatted(operation, name));
    });

    peers.save(SECOND);

    assertThat(peers.find(SECOND.member())).isPresent();
  }

  @Test
  void anyOperationFails_nothingMoreIsRecorded() throws IOException {
    for (Operation failing : WRITE_OPERATIONS) {
      FaultyFiles disk = new FaultyFiles();
      KnownPeers peers = KnownPeers.open(disk, OWNER);
      peers.save(SECOND);
      disk.setHook((operation, _) -> {
        if (operation == failing) {
          throw new IOException("the disk fails to " + operation);
        }
      });

      assertThatThrownBy(() -> peers.save(SECOND_RESTARTED)).hasMessageContaining("disk fails");
      disk.setHook((_, _) -> {});
      assertThatThrownBy(() -> peers.save(SECOND_RESTARTED)).hasMessageContaining("earlier write");
    }
  }

  @Test
  void everyByte_flipped_isRejected() throws IOException {
    KnownPeers peers = KnownPeers.open(files, OWNER);
    peers.save(SECOND);
    peers.save(THIRD);
    byte[] good = Files.readAllBytes(file);

    for (int i = 0; i < good.length; i++) {
      byte[] bad = good.clone();
      bad[i] ^= 0x04;
      Files.write(file, bad);

      assertThatThrownBy(() -> KnownPeers.open(files, OWNER))
          .as("byte %d", i)
          .isInstanceOf(UnusableKnownPeersException.class)
          .hasMessageContaining("known-peers is corrupt");
    }
  }

  @Test
  void everyLength_truncated_isRejected() throws IOException {
    KnownPeers.open(files, OWNER).save(SECOND);
    byte[] good = Files.readAllBytes(file);

    for (int length = 0; length < good.length; length++) {
      Files.write(file, Arrays.copyOf(good, length));

      assertThatThrownBy(() -> KnownPeers.open(files, OWNER))
          .as("%d bytes", length)
          .isInstanceOf(UnusableKnownPeersException.class);
    }
  }

  @Test
  void newerFormat_opened_isRejectedWithBothVersions() throws IOException {
    KnownPeers.open(files, OWNER).save(SECOND);
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    CRC32C crc = new CRC32C();
    crc.update(bytes.putInt(8, 5).slice(0, bytes.limit() - 4));
    Files.write(file, bytes.putInt(bytes.limit() - 4, (int) crc.getValue()).array());

    assertThatThrownBy(() -> KnownPeers.open(files, OWNER))
        .isInstanceOf(UnusableKnownPeersException.class)
        .hasMessageContaining("format 5")
        .hasMessageContaining("formats 3 and 4");
  }

  @Test
  void fileOfAnotherStore_opened_isRejected() throws IOException {
    KnownPeers.open(files, OWNER).save(SECOND);

    assertThatThrownBy(() -> KnownPeers.open(files, new UUID(0x77, 0x78)))
        .isInstanceOf(UnusableKnownPeersException.class)
        .hasMessageContaining("belongs to the store");
  }

  @Test
  void leftoverTemporaryFile_peerRecorded_isReplaced() throws IOException {
    Files.writeString(directory.resolve("known-peers.tmp"), "half");

    KnownPeers.open(files, OWNER).save(SECOND);

    assertThat(KnownPeers.open(files, OWNER).find(SECOND.member())).isPresent();
  }

  @Test
  void rejection_restarted_keepsTheBootUntilThatPeerAccepts() throws IOException {
    KnownPeers.open(files, OWNER).save(SECOND);
    KnownPeers rejected = restart(71);
    rejected.saveRejection(SECOND_RESTARTED);
    rejected.save(THIRD);

    KnownPeers peers = restart(72);

    assertThat(peers.boot()).isEqualTo(new Boot(2, 71));
    assertThat(peers.find(SECOND.member()))
        .contains(new KnownPeer(SECOND.storeUuid(), SECOND.boot(), true));
    peers.save(SECOND);
    assertThat(restart(73).boot()).isEqualTo(new Boot(3, 73));
  }

  @Test
  void rejections_oneOfTwoPeersIsRemoved_keepTheBootUntilBothAre() throws IOException {
    KnownPeers peers = KnownPeers.open(files, OWNER);
    peers.save(SECOND);
    peers.saveRejection(SECOND);
    peers.saveRejection(THIRD);

    peers.dropRejections(SECOND.member()::equals);

    assertThat(restart(71).boot()).isEqualTo(Boot.FIRST);
    peers.dropRejections(_ -> true);
    assertThat(restart(72).boot()).isEqualTo(new Boot(2, 72));
  }

  @Test
  void startsWithoutAPeer_restarted_keepTheBoot() throws IOException {
    KnownPeers.open(files, OWNER).save(SECOND);
    assertThat(restart(71).boot()).isEqualTo(new Boot(2, 71));

    KnownPeers peers = restart(72);

    assertThat(peers.boot()).isEqualTo(new Boot(2, 71));
    peers.save(SECOND);
    assertThat(restart(73).boot()).isEqualTo(new Boot(3, 73));
  }

  @Test
  void logFromThePreviousStart_restarted_hasForgottenTheLastBoot() throws IOException {
    KnownPeers.open(files, OWNER).save(SECOND);
    KnownPeers peers = restart(71);
    peers.save(SECOND);
    Boot recorded = peers.boot();

    peers.beginBoot(2, () -> 72);

    assertThat(peers.boot().hasForgotten(recorded)).isTrue();
  }

  private KnownPeers restart(long bootId) throws IOException {
    KnownPeers peers = KnownPeers.open(files, OWNER);
    peers.beginBoot(100, () -> bootId);
    return peers;
  }
}
