package io.kvorum.archive;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.common.FileOperations;
import io.kvorum.server.RunningMember;
import io.kvorum.server.feature.Feature;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveFeatureIT {
  private static final List<Feature> FEATURES =
      List.of(new ArchiveFeature(ArchiveProvider.BUILT_IN));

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
