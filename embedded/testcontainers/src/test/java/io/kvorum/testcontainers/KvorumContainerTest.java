package io.kvorum.testcontainers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.Network;
import org.testcontainers.utility.DockerImageName;

/// Needs no container engine. `ContainersIT` in `e2e` starts the containers.
class KvorumContainerTest {
  @Test
  void ownImage_clusterCreated_isTheImageOfEveryMember() {
    DockerImageName image = DockerImageName.parse("registry.example/team/kvorum:7");

    List<KvorumContainer> members =
        KvorumContainer.cluster(image, Network.SHARED, List.of("a", "b", "c"));

    // Unlike getDockerImageName, toString does not pull the image.
    assertThat(members)
        .hasSize(3)
        .allSatisfy(member -> assertThat(member.getImage().toString()).contains(image.toString()));
  }
}
