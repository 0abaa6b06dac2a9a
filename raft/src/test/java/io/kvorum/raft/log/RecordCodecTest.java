package io.kvorum.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogRecord.SnapshotMode;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Checks that every marker configuration survives a round trip through the log (raft-RC1,
/// raft-S2).
class RecordCodecTest {
  private static final List<SnapshotMode> MODES = List.of(SnapshotMode.values());

  private final SplittableRandom random = new SplittableRandom(20_254);

  @Test
  void randomConfigurations_roundTrip() throws IOException {
    int joints = 0;
    for (int run = 0; run < 5_000; run++) {
      Configuration configuration = randomConfiguration();
      joints += configuration.isJoint() ? 1 : 0;
      SnapshotMetadata marker =
          new SnapshotMetadata(new EntryId(random.nextLong(1L << 40), run), configuration);
      SnapshotMode mode = MODES.get(random.nextInt(MODES.size()));
      ByteBuffer bytes = ByteBuffer.allocate(RecordCodec.snapshotBytes(marker));

      RecordCodec.putSnapshot(bytes, marker, mode);

      assertThat(bytes.hasRemaining()).as("encoded size of %s", configuration).isFalse();
      RecordReader reader = new RecordReader(bytes.flip(), "here");
      assertThat(reader.next()).isEqualTo(new LogRecord.SnapshotRecord(marker, mode));
      assertThat(reader.hasNext()).isFalse();
    }
    assertThat(joints).isGreaterThan(1_000);
  }

  /// Assigns each member a random legal role (raft-M1).
  private Configuration randomConfiguration() {
    NavigableSet<MemberId> voters = new TreeSet<>();
    NavigableSet<MemberId> outgoing = new TreeSet<>();
    NavigableSet<MemberId> learners = new TreeSet<>();
    NavigableSet<MemberId> learnersNext = new TreeSet<>();
    boolean isJoint = random.nextBoolean();
    for (int count = random.nextInt(1, 8); count > 0; count--) {
      MemberId member = new MemberId(random.nextLong());
      switch (voters.isEmpty() ? 0 : random.nextInt(5)) {
        case 0 -> voters.add(member);
        case 1 -> learners.add(member);
        case 2 -> {
          voters.add(member);
          addIf(isJoint, outgoing, member);
        }
        case 3 -> addIf(isJoint, outgoing, member);
        default -> {
          addIf(isJoint, outgoing, member);
          addIf(isJoint, learnersNext, member);
        }
      }
    }
    boolean autoLeave = !outgoing.isEmpty() && random.nextBoolean();
    return new Configuration(voters, outgoing, learners, learnersNext, autoLeave);
  }

  private static void addIf(boolean condition, NavigableSet<MemberId> members, MemberId member) {
    if (condition) {
      members.add(member);
    }
  }
}
