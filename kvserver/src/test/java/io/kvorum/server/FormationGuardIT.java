package io.kvorum.server;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.backup.archive.DirectoryStore;
import io.kvorum.backup.archive.Timeline;
import io.kvorum.client.core.RpcClient;
import io.kvorum.common.FileOperations;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FormationGuardIT {
  @TempDir private Path directory;

  private KvorumServer.Builder withRecord(KvorumServer.Builder builder) {
    return builder.set("formation-record", directory.resolve("shared/formed").toString());
  }

  @Test
  void formationRecord_volumeLost_formsNoClusterEvenIfForced() throws Exception {
    try (var member = new RunningMember(directory, this::withRecord)) {
      member.stop();
      FileOperations.deleteTree(member.embedded().data());

      member.launch(builder -> builder.set("force-bootstrap", "true"));
      assertThatThrownBy(member::server).hasMessageContaining("delete the record");
      member.launch(builder -> builder.set("auto-replace", "true"));
      eventually(() -> assertThat(member.get("/readyz")).contains("delete the record"));

      assertThat(member.file("identity")).doesNotExist();
    }
  }

  @Test
  void archive_volumeLost_formsAClusterOnlyIfForced() throws Exception {
    Path backups = directory.resolve("backups");
    try (var member =
        new RunningMember(directory, builder -> builder.set("archive", backups.toString()))) {
      eventually(() -> assertThat(Timeline.anyExists(new DirectoryStore(backups))).isTrue());
      member.stop();
      FileOperations.deleteTree(member.embedded().data());

      member.launch();
      assertThatThrownBy(member::server).hasMessageContaining("--force-bootstrap");

      member.launch(builder -> builder.set("force-bootstrap", "true"));
      member.server();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "true"})
  void sharedRecord_initialMemberIsLate_joins(String autoReplace) throws Exception {
    List<EmbeddedMember> all =
        List.of(
            EmbeddedMember.in(directory, "a"),
            EmbeddedMember.in(directory, "b"),
            EmbeddedMember.in(directory, "c"));
    var first = new FutureTask<>(withRecord(all.get(0).builder(all))::start);
    Thread.ofPlatform().start(first);

    try (var _ = withRecord(all.get(1).builder(all)).start();
        var _ = first.get();
        KvorumServer late =
            withRecord(all.get(2).builder(all)).set("auto-replace", autoReplace).start();
        RpcClient client = RpcClient.of(late.endpoints())) {
      assertThat(client.members().list().join().getMembersList())
          .hasSize(3)
          .noneMatch(member -> member.getIsLearner());
    }
  }
}
