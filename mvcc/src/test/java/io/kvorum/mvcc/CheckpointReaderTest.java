package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.checkpoint.CheckpointReader;
import io.kvorum.mvcc.checkpoint.CheckpointReader.Spill;
import io.kvorum.mvcc.checkpoint.CheckpointReader.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Compares the backup data read from a checkpoint with the naive model.
class CheckpointReaderTest {
  private static final int SEEDS = Boolean.getBoolean("kvorum.exhaustive") ? 12 : 3;
  private static final int CHECKPOINTS = 8;

  @TempDir private Path directory;

  @Test
  void randomHistories_readFromCheckpoints_containAllRetainedData() throws Exception {
    for (long seed = 0; seed < SEEDS; seed++) {
      Path checkpointDir = Files.createDirectory(directory.resolve("seed-" + seed));
      LogScript script = new LogScript(seed);
      NaiveStore model = new NaiveStore();
      SplittableRandom random = new SplittableRandom(seed);
      try (ModelMember member =
          new ModelMember(
              checkpointDir.resolve("db"), TestStore.SMALL.withSpillThresholdBytes(300), script)) {
        long index = 0;
        for (int i = 0; i < CHECKPOINTS; i++) {
          long last = index + random.nextInt(1, 600);
          while (index < last) {
            model.apply(script.entry(++index));
          }
          var _ = member.applyThrough(last);
          if (random.nextBoolean()) {
            member.compactPhysically();
          }
          member.dropDeadRows(random);
          Path checkpoint = checkpointDir.resolve("checkpoint-" + i);
          member.store().checkpoint(checkpoint);
          check(model, checkpoint, i % 2 == 0 ? Spill.RECORDS : Spill.KEYS, "seed " + seed);
        }
      }
    }
  }

  private void check(NaiveStore model, Path checkpointDir, Spill spill, String seed)
      throws IOException {
    List<Version> versions = new ArrayList<>();
    List<LeaseRecord> leases = new ArrayList<>();
    try (CheckpointReader checkpoint =
        CheckpointReader.open(checkpointDir, directory, spill, _ -> {})) {
      assertThat(checkpoint.metadata().currentRevision()).isEqualTo(model.currentRevision());
      assertThat(checkpoint.metadata().compactedRevision()).isEqualTo(model.compacted());
      checkpoint.forEachVersion(CheckpointReader.Values.STORED, versions::add);
      checkpoint.forEachLease(leases::add);
    }

    long compacted = model.compacted();
    List<StoredKeyValue> retained = new ArrayList<>();
    List<Version> changes = new ArrayList<>();
    if (compacted > 0) {
      retained.addAll(model.stateAt(compacted).values());
    }
    for (ChangeSet set : model.eventsFrom(Math.max(2, compacted))) {
      for (int sub = 0; sub < set.changes().size(); sub++) {
        Change change = set.changes().get(sub);
        if (set.revision() > compacted) {
          changes.add(
              new Version(new Revision(set.revision(), sub), change.kind(), change.keyValue()));
        } else if (change.kind() == Change.Kind.DELETE) {
          retained.add(change.keyValue());
        }
      }
    }
    int first = versions.size() - changes.size();
    assertThat(versions).as(seed).extracting(Version::revision).isSorted().doesNotHaveDuplicates();
    assertThat(versions.subList(first, versions.size())).as(seed).isEqualTo(changes);
    assertThat(versions.subList(0, first))
        .as(seed)
        .extracting(Version::keyValue)
        .containsExactlyInAnyOrderElementsOf(retained);
    assertThat(leases).hasSize(LogScript.leases().length);
  }

  @ParameterizedTest
  @EnumSource
  void keyDeletedAndRecreatedAtCompactedRevision_checkpointHasBothVersions(Spill spill)
      throws Exception {
    try (TestStore store = TestStore.in(directory.resolve("db"))) {
      store.put("a", "old");
      store.put("b", "kept");
      store.write(txn -> {
        txn.deleteRange(TestStore.single("a"));
        txn.put(TestStore.bytes("a"), TestStore.bytes("new"), 0);
        txn.put(TestStore.bytes("c"), TestStore.bytes("short-lived"), 0);
        txn.deleteRange(TestStore.single("c"));
      });
      store.compact(4);
      store.put("b", "after");
      store.store().checkpoint(directory.resolve("checkpoint"));
    }

    List<String> versions = new ArrayList<>();
    try (CheckpointReader checkpoint =
        CheckpointReader.open(directory.resolve("checkpoint"), directory, spill, _ -> {})) {
      checkpoint.forEachVersion(
          CheckpointReader.Values.STORED, version -> versions.add(format(version)));
    }

    assertThat(versions)
        .containsExactly(
            "3.0 PUT b=kept", "4.0 DELETE a=", "4.1 PUT a=new", "4.3 DELETE c=", "5.0 PUT b=after");
  }

  private static String format(Version version) {
    ByteString value = version.keyValue().value();
    return "%d.%d %s %s=%s"
        .formatted(
            version.revision().main(),
            version.revision().sub(),
            version.kind(),
            version.keyValue().key().toStringUtf8(),
            value.toStringUtf8());
  }
}
