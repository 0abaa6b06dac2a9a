package io.kvorum.server;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.RpcClient;
import io.kvorum.common.FileOperations;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BootstrapGuardIT {
  private static final String PARTIAL = "bootstrap-with-quorum";

  @TempDir private Path directory;

  private KvorumServer.Builder withMarker(KvorumServer.Builder builder) {
    return builder.set("bootstrap-marker", directory.resolve("shared/formed").toString());
  }

  @Test
  void bootstrapMarker_volumeLost_formsNoCluster() throws Exception {
    try (var member = new RunningMember(directory, this::withMarker)) {
      member.stop();
      FileOperations.deleteTree(member.embedded().data());

      member.launch();
      assertThatThrownBy(member::server).hasMessageContaining("delete the marker");
      member.launch(builder -> builder.set("auto-replace", "true"));
      eventually(() -> assertThat(member.get("/readyz")).contains("delete the marker"));

      assertThat(member.file("identity")).doesNotExist();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "true"})
  void sharedMarker_initialMemberIsLate_joins(String autoReplace) throws Exception {
    List<EmbeddedMember> all =
        List.of(
            EmbeddedMember.in(directory, "a"),
            EmbeddedMember.in(directory, "b"),
            EmbeddedMember.in(directory, "c"));
    var first = new FutureTask<>(withMarker(all.get(0).builder(all)).set(PARTIAL, "true")::start);
    Thread.ofPlatform().start(first);

    try (var _ = withMarker(all.get(1).builder(all)).set(PARTIAL, "true").start();
        var _ = first.get();
        KvorumServer late =
            withMarker(all.get(2).builder(all)).set("auto-replace", autoReplace).start();
        RpcClient client = RpcClient.of(late.endpoints())) {
      assertThat(client.members().list().join().getMembersList())
          .hasSize(3)
          .noneMatch(member -> member.getIsLearner());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"..", "member"})
  void dataDirectoryOneLevelOff_started_isRefusedAndNamesTheData(String level) throws Exception {
    try (var member = new RunningMember(directory, builder -> builder)) {
      member.stop();
      Path data = member.embedded().data();
      String wrong = data.resolve(level).normalize().toString();

      member.launch(builder -> builder.set("data-dir", wrong));
      assertThatThrownBy(member::server).hasMessageContaining("the data in " + data + " ");
      member.launch(builder -> builder.set("data-dir", wrong).set("auto-replace", "true"));
      eventually(() -> assertThat(member.get("/readyz")).contains("the data in " + data + " "));

      assertThat(Path.of(wrong, "member", "identity")).doesNotExist();
    }
  }
}
