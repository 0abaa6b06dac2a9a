package io.kvorum.archive;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.common.FileOperations;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.server.RunningMember;
import io.kvorum.server.feature.Feature;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ArchiveFeatureIT {
  private static final List<Feature> FEATURES =
      List.of(new ArchiveFeature(ArchiveProvider.BUILT_IN));
  private static final List<Feature> COMPRESSING =
      List.of(
          new ArchiveFeature(
              new ArchiveProvider() {
                @Override
                public Optional<Compression> compression() {
                  return Optional.of(ArchivedStore.DEFLATE);
                }
              }));
  private static final String LEVEL = "kvorum_cluster_feature_level";

  @TempDir private Path directory;

  @Test
  void archive_volumeLost_formsAClusterOnlyIfForced() throws Exception {
    Path backups = directory.resolve("backups");
    try (var member =
        new RunningMember(
            directory, builder -> builder.features(FEATURES).set("archive", backups.toString()))) {
      eventually(() -> assertThat(Timeline.anyExists(new DirectoryStore(backups))).isTrue());
      member.stop();
      FileOperations.deleteTree(member.embedded().data());

      member.launch();
      assertThatThrownBy(member::server).hasMessageContaining("--force-bootstrap");

      member.launch(builder -> builder.set("force-bootstrap", "true"));
      member.server();
    }
  }

  @Test
  void oneMemberKeepsFewerBases_becomesTheLeader_prunesNothing() throws Exception {
    Path backups = directory.resolve("backups");
    List<RunningMember> cluster =
        RunningMember.cluster(
            directory,
            2,
            builder ->
                builder
                    .features(FEATURES)
                    .set("archive", backups.toString())
                    .set("archive-base-interval", "100ms")
                    .set("archive-keep", "1000")
                    .set("archive-min-age", "0"));
    try (RunningMember changed = cluster.get(0);
        RunningMember other = cluster.get(1)) {
      Path copy = backups.resolve(changed.embedded().name());
      eventually(() -> assertThat(bases(copy)).hasSizeGreaterThan(1));
      changed.stop();
      List<Base> before = bases(copy);

      changed.launch(builder -> builder.set("archive-keep", "1"));
      changed.becomeLeader();

      eventually(() ->
          assertThat(bases(copy)).filteredOn(it -> !before.contains(it)).hasSizeGreaterThan(2));
      assertThat(bases(copy)).containsAll(before);
      eventually(() -> assertThat(other.metric("kvorum_cluster_settings_mismatch")).isOne());
      assertThat(changed.metric("kvorum_archive_pruning_suspended")).isOne();
    }
  }

  @Test
  void featureLevel_newClusterLaterGetsACompressedArchive_risesOnlyThen() throws Exception {
    String backups = directory.resolve("backups").toString();
    List<RunningMember> cluster =
        RunningMember.cluster(directory, 2, builder -> builder.features(COMPRESSING));
    try (RunningMember changed = cluster.get(0);
        RunningMember other = cluster.get(1)) {
      assertThat(other.metric(LEVEL)).isEqualTo(FeatureLevel.INITIAL);
      changed.stop();

      changed.launch(builder -> builder.set("archive", backups));
      other.becomeLeader();

      eventually(() -> assertThat(other.metric(LEVEL)).isEqualTo(FeatureLevel.COMPRESSED_BASES));
    }
  }

  @ParameterizedTest
  @CsvSource({"false, 1", "true, 2"})
  void featureLevel_newClusterWithAnArchive_isTheOneThatItsBasesNeed(boolean compresses, int level)
      throws Exception {
    Path backups = directory.resolve("backups");
    try (var member =
        new RunningMember(
            directory,
            builder ->
                builder
                    .features(compresses ? COMPRESSING : FEATURES)
                    .set("archive", backups.toString()))) {
      eventually(() -> assertThat(bases(backups)).isNotEmpty());

      assertThat(member.metric(LEVEL)).isEqualTo(level);
      assertThat(bases(backups).getFirst().content().isCompressed()).isEqualTo(compresses);
    }
  }

  private static List<Base> bases(Path copy) throws IOException {
    return Timeline.listAll(new DirectoryStore(copy)).stream()
        .flatMap(timeline -> timeline.bases().stream())
        .toList();
  }

  @Test
  void bootstrapMarker_volumeLost_formsNoClusterEvenIfForced() throws Exception {
    String marker = directory.resolve("marker").toString();
    try (var member =
        new RunningMember(
            directory, builder -> builder.features(FEATURES).set("bootstrap-marker", marker))) {
      member.stop();
      FileOperations.deleteTree(member.embedded().data());

      member.launch(builder -> builder.set("force-bootstrap", "true"));

      assertThatThrownBy(member::server).hasMessageContaining("delete the marker");
    }
  }
}
