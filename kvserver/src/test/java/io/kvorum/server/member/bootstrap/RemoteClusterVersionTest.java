package io.kvorum.server.member.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.FeatureLevel;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RemoteClusterVersionTest {
  private static final ApiVersion LOCAL_VERSION = new ApiVersion(3, 9);

  @Test
  void versionJson_parsed_yieldsClusterVersion() throws IOException {
    assertThat(
            RemoteClusterVersion.parse(
                "{\"etcdserver\":\"3.9.1\",\"etcdcluster\":\"3.8.0\",\"other\":[1],\"featureLevel\":5}"))
        .isEqualTo(new RemoteClusterVersion(Optional.of(new ApiVersion(3, 8)), 5));
  }

  @Test
  void olderMemberOrUndecidedVersion_parsed_yieldsInitialVersion() throws IOException {
    assertThat(
            RemoteClusterVersion.parse(
                "{\"etcdserver\":\"3.7.0\",\"etcdcluster\":\"not_decided\"}"))
        .isEqualTo(new RemoteClusterVersion(Optional.empty(), FeatureLevel.INITIAL));
  }

  @Test
  void otherContent_parsed_isInvalid() {
    assertThatThrownBy(() -> RemoteClusterVersion.parse("[]")).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> RemoteClusterVersion.parse("{\"featureLevel\":\"high\"}"))
        .isInstanceOf(IOException.class);
  }

  @Test
  void member_isAdmittedUnlessClusterVersionOrLevelIsNewer() {
    assertThat(
            new RemoteClusterVersion(Optional.of(LOCAL_VERSION), 2)
                .isCompatibleWith(LOCAL_VERSION, 2))
        .isTrue();
    assertThat(new RemoteClusterVersion(Optional.empty(), 1).isCompatibleWith(LOCAL_VERSION, 2))
        .isTrue();
    assertThat(
            new RemoteClusterVersion(Optional.of(LOCAL_VERSION), 3)
                .isCompatibleWith(LOCAL_VERSION, 2))
        .isFalse();
    assertThat(
            new RemoteClusterVersion(Optional.of(new ApiVersion(3, 10)), 2)
                .isCompatibleWith(LOCAL_VERSION, 2))
        .isFalse();
  }
}
