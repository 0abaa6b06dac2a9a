package io.kvorum.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.common.FileOperations;
import io.kvorum.common.fuzz.FuzzTarget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Adds each line of the input to a bucket as the name of an object. It then plans restores as the
/// `snapshot` commands do, and lets a new writer select a timeline, write to it, and prune it.
///
/// In a name, `@` stands for the cluster's timeline, `%` for the leading zeros of a revision, and
/// `$` for a checksum.
class ListingFuzzTest implements FuzzTarget {
  private static final int MAX_NAMES = 32;

  private final Path directory = Files.createTempDirectory("listing-fuzz-");
  private final MemoryBucket bucket = new MemoryBucket();
  private final ArchivedStore member =
      new ArchivedStore(directory, bucket, 1, Duration.ofSeconds(1), 2);
  private final Map<String, MemoryBucket.Stored> genuine;

  ListingFuzzTest() throws IOException {
    for (int i = 0; i < 4; i++) {
      member.put("k", "v");
      member.run(20);
    }
    member.restart("", ArchivedStore.BASE_INTERVAL, Duration.ZERO);
    member.put("k", "not archived");
    genuine = Map.copyOf(bucket.objects);
  }

  @Override
  public List<byte[]> seeds() {
    String base = "@/bases/%04-9-1-h-t5.1.00000007-i4-1-1-$.db\n";
    String segment = "@/changes/%05-9-4.aaaaaaaaaaaaaaaa.4.9-t5.1.00000007-i5-1-1-$.pb.zst\n";
    return List.of(
            base + segment,
            segment + segment.replace("-9-4.", "-8-5.") + segment.replace("%05-9-4", "%04-9-3"),
            (base + segment).replace("@", "@.2-0000000f").replace(".db", ".db.0000000f.age"),
            "@/changes/%09-0-8.0000000000000000.0.0-t9.9.00000000-i0-1-1-$.pb",
            "@/changes/%01-0-1.0000000000000000.0.0-t6.6.00000001-i7-1-1-$.pb")
        .stream()
        .map(text -> text.getBytes(ISO_8859_1))
        .toList();
  }

  @Override
  public void fuzz(byte[] input) throws IOException {
    bucket.objects.clear();
    bucket.objects.putAll(genuine);
    new String(input, ISO_8859_1)
        .lines()
        .limit(MAX_NAMES)
        .map(it -> it.replace("@", "0000000000000001").replace("%", "0".repeat(17)))
        .forEach(name -> bucket.plant(name.replace("$", "a".repeat(64))));
    boolean hasForgedBase =
        Timeline.listAll(bucket).stream()
            .flatMap(timeline -> timeline.bases().stream())
            .anyMatch(it -> !genuine.containsKey("0000000000000001/" + it.name()));

    read();
    Archiver.WriterState writer = write();

    if (!writer.error().contains("encrypted")) {
      assertThat(Timeline.listAll(bucket))
          .anyMatch(it -> it.lastRevision() == member.store.currentRevision());
    }
    if (!hasForgedBase) {
      assertThat(bucket.objects.keySet()).containsAll(genuine.keySet());
    }
  }

  private void read() throws IOException {
    var reader = new ArchiveReader(bucket, ArchivedStore.DEFLATE, Optional.empty());
    List<Timeline> timelines = Timeline.listAll(bucket);
    for (Timeline timeline : timelines) {
      var _ = timeline.conflictsWith(timelines.getFirst());
      for (Timeline.Span span : timeline.spans()) {
        var _ = timeline.explainGap(span.last().revision());
      }
      for (ArchiveObject object : timeline.objects()) {
        for (int i = 0; i <= timeline.endOf(object.revision()).metadataSegments(); i++) {
          plan(timeline, new Timeline.Point(object.revision(), i));
        }
      }
      for (Instant time : List.of(Instant.ofEpochMilli(8), ArchivedStore.START.plusSeconds(30))) {
        try {
          Timeline.Point point = reader.times().pointAt(timeline, time);
          var _ = reader.times().timeOf(timeline.plan(point.revision(), point));
        } catch (ArchiveException | DamageException _) {
          // rejected
        }
      }
    }
  }

  private static void plan(Timeline timeline, Timeline.Point point) {
    try {
      Timeline.Plan plan = timeline.plan(point.revision(), point);
      Base base = plan.base();
      var _ = timeline.without(base).plan(Math.min(base.revision(), point.revision()), point);
    } catch (ArchiveException _) {
      // rejected
    }
  }

  /// The writer cannot take backups, which would be too slow.
  private Archiver.WriterState write() {
    Archiver.Sources real = member.sources;
    var writer =
        new ArchiveWriter(
            member.archiver.config(),
            new Archiver.Sources(
                real.store(),
                new OnlineBackupSource(real.store(), directory.resolve("missing")),
                real.self(),
                real.incarnation(),
                real.history(),
                real.settings(),
                real.isWriter(),
                real.hasLeader(),
                real.featureLevel(),
                real.readBarrier(),
                real.tempDirectory(),
                real.agesFile(),
                real.executor(),
                real.clock(),
                real.nanoClock()));
    for (int i = 0; i < 3; i++) {
      writer.write();
      member.elapsed = member.elapsed.plusSeconds(20);
    }
    writer.flush();
    return writer.state();
  }

  @Override
  public void close() {
    member.close();
    try {
      FileOperations.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
