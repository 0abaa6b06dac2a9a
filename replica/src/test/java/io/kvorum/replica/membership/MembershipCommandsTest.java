package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.proto.command.ClusterVersion;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberAttributes;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterMetaKey;
import io.kvorum.replica.state.ClusterState;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembershipCommandsTest {
  @TempDir Path directory;
  private ApplyFixture fixture;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void member_publishesAttributes_areListedAndSurviveRestart() {
    fixture.executeSuccessfully(attributes(5));

    Member expected =
        Member.newBuilder()
            .setId(5)
            .setName("infra1")
            .addPeerUrls("http://10.0.0.5:2380")
            .addClientUrls("http://10.0.0.5:2379")
            .build();
    assertThat(fixture.batchApplier.clusterState().membership().getMembersList())
        .containsExactly(expected);
    fixture.close();
    fixture = new ApplyFixture(directory);
    assertThat(fixture.batchApplier.clusterState().membership().getMembersList())
        .containsExactly(expected);
  }

  @Test
  void nonMember_publishesAttributes_isIgnored() {
    fixture.executeSuccessfully(attributes(6));

    assertThat(fixture.batchApplier.clusterState().membership().getMembersList())
        .containsExactly(ApplyFixture.INITIAL_MEMBER);
  }

  @Test
  void clusterVersion_set_isPublishedAndSurvivesRestart() {
    assertThat(fixture.batchApplier.clusterState().version()).isEmpty();

    fixture.executeSuccessfully(
        LogCommand.newBuilder()
            .setClusterVersion(ClusterVersion.newBuilder().setVersion("3.7.0").setFeatureLevel(1)));

    fixture.close();
    fixture = new ApplyFixture(directory);
    var version = fixture.batchApplier.clusterState().version().orElseThrow();
    assertThat(version.getClusterVersion()).isEqualTo("3.7.0");
    assertThat(version.getFeatureLevel()).isEqualTo(1);
  }

  @Test
  void clusterVersion_lowerVersionOrLevelSet_neverDecreases() {
    fixture.executeSuccessfully(version("3.9.0", 1));

    fixture.executeSuccessfully(version("3.10.0", 0));
    assertClusterVersion("3.10.0", 1);
    fixture.executeSuccessfully(version("3.9.0", 1));
    assertClusterVersion("3.10.0", 1);
    fixture.executeSuccessfully(version("whatever", 1));
    assertClusterVersion("3.10.0", 1);
  }

  @Test
  void unsupportedLevel_set_stopsMember() {
    var _ = fixture.propose(version("3.7.0", FeatureLevel.latest() + 1));

    assertThatThrownBy(fixture::applyAll)
        .isInstanceOf(IncompatibleVersionException.class)
        .hasMessageContaining("feature level " + (FeatureLevel.latest() + 1));
  }

  @Test
  void unsupportedLevel_stored_isRejected() {
    Map<String, ByteString> facts =
        Map.of(
            ClusterMetaKey.MEMBERSHIP.key(),
            Membership.newBuilder()
                .setVersion(1)
                .addMembers(ApplyFixture.INITIAL_MEMBER)
                .build()
                .toByteString(),
            ClusterMetaKey.CLUSTER_VERSION.key(),
            io.kvorum.replica.proto.storage.ClusterVersion.newBuilder()
                .setVersion(1)
                .setClusterVersion("3.7.0")
                .setFeatureLevel(FeatureLevel.latest() + 1)
                .build()
                .toByteString());

    assertThatThrownBy(() -> ClusterState.load(name -> Optional.ofNullable(facts.get(name))))
        .isInstanceOf(IncompatibleVersionException.class);
  }

  private void assertClusterVersion(String version, int level) {
    var reached = fixture.batchApplier.clusterState().version().orElseThrow();
    assertThat(reached.getClusterVersion()).isEqualTo(version);
    assertThat(reached.getFeatureLevel()).isEqualTo(level);
  }

  private static LogCommand.Builder version(String version, int level) {
    return LogCommand.newBuilder()
        .setClusterVersion(ClusterVersion.newBuilder().setVersion(version).setFeatureLevel(level));
  }

  private static LogCommand.Builder attributes(long id) {
    return LogCommand.newBuilder()
        .setMemberAttributes(
            MemberAttributes.newBuilder()
                .setMemberId(id)
                .setName("infra1")
                .addClientUrls("http://10.0.0.5:2379"));
  }
}
