package io.kvorum.cli.cluster;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.common.FileOperations;
import io.kvorum.raft.log.LogOptions.SyncMode;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.MemberListFile;
import io.kvorum.replica.proto.storage.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExistingClusterTest {
  private static final long CLUSTER_ID = 7;

  private final Path directory;

  ExistingClusterTest(@TempDir Path parent) throws IOException {
    directory = Files.createDirectory(parent.resolve("my data; $x"));
  }

  /// Returns members with the IDs 1, 2, and so on.
  private static List<Member> members(int... peerPorts) {
    return IntStream.range(0, peerPorts.length)
        .mapToObj(i ->
            Member.newBuilder()
                .setId(i + 1)
                .addPeerUrls("http://127.0.0.1:" + peerPorts[i])
                .build())
        .toList();
  }

  private void store(long clusterId, List<Member> members, int... ids) throws Exception {
    for (int id : ids) {
      var bootstrap =
          new BootstrapInfo(clusterId, new MemberId(id), members, BootstrapInfo.Kind.NEW_CLUSTER);
      try (var data =
          DataDirectory.open(
              directory.resolve("n" + id), Optional.empty(), SyncMode.NEVER, () -> bootstrap)) {
        MemberListFile.update(data, members);
      }
    }
  }

  private void check(String commandLine) throws UsageException {
    List<String> arguments = new ArrayList<>(List.of(commandLine.split(" ")));
    arguments.add("--data-dir=" + directory);
    ExistingCluster.check(ClusterPlan.parse(arguments));
  }

  private void assertAccepted(String commandLine) {
    assertThatCode(() -> check(commandLine)).doesNotThrowAnyException();
  }

  private void assertRefused(String commandLine, String... phrases) {
    assertThatThrownBy(() -> check(commandLine))
        .isInstanceOf(UsageException.class)
        .hasMessageContainingAll(phrases);
  }

  private String remedy(int size, String rest) {
    return "run `kvorum cluster " + size + " --data-dir '" + directory + "'" + rest;
  }

  @Test
  void emptyDirectory_anySize_isAccepted() {
    assertAccepted("5");
  }

  @Test
  void serverWasStartedOnTheClustersDirectory_clusterResumed_isAccepted() throws Exception {
    store(CLUSTER_ID, members(2380), 1);
    Files.createDirectory(directory.resolve(DataDirectory.MEMBER_DIRECTORY));

    assertAccepted("1");
  }

  @Test
  void oneMember_startedAsThree_isRefused() throws Exception {
    store(CLUSTER_ID, members(2380), 1);

    assertRefused("3", "n2 (http://127.0.0.1:22380) is not one of its members", remedy(1, "`."));
  }

  @Test
  void oneMember_startedOnAnotherPort_isAccepted() throws Exception {
    store(CLUSTER_ID, members(2380), 1);

    assertAccepted("1 --base-port 7000");
  }

  @ParameterizedTest
  @CsvSource({
    "1 --base-port 7000, n3 would not be started",
    "2 --base-port 7000, n3 would not be started",
    "5 --base-port 7000, n4 (http://127.0.0.1:7031) is not one of its members",
    "3, n1 would listen for peers on http://127.0.0.1:2380",
    "3 --base-port 7010, n1 would listen for peers on http://127.0.0.1:7011"
  })
  void threeMembers_otherSizeOrPorts_isRefusedWithTheRightCommand(
      String commandLine, String conflict) throws Exception {
    store(CLUSTER_ID, members(7001, 7011, 7021), 1, 2, 3);

    assertRefused(commandLine, conflict, remedy(3, " --base-port 7000`."));
    assertAccepted("3 --base-port 7000");
  }

  @Test
  void basePortEqualToTheFirstDefault_omitted_isRefusedWithTheRightCommand() throws Exception {
    store(CLUSTER_ID, members(2380, 2390), 1, 2);

    assertRefused("2", remedy(2, " --base-port 2379`."));
  }

  @Test
  void plaintextPeers_startedWithTls_onlyClientTlsIsAccepted() throws Exception {
    store(CLUSTER_ID, members(2380, 22380), 1, 2);

    assertAccepted("2 --auto-tls");
    assertRefused("2 --peer-auto-tls", remedy(2, "` without the flags for peer TLS"));
  }

  @Test
  void firstMemberWiped_started_needsItsPeers() throws Exception {
    store(CLUSTER_ID, members(2380, 22380, 32380), 2, 3);

    assertAccepted("3");
    assertRefused("1", remedy(3, "`."));
  }

  @ParameterizedTest
  @CsvSource({"1, 'n2, n3'", "2, 'n1, n3'", "3, 'n1, n2'"})
  void twoOfThreeWiped_started_isRefusedAndNamesTheData(int survivor, String wiped)
      throws Exception {
    store(CLUSTER_ID, members(2380, 22380, 32380), survivor);

    assertRefused("3", "data in " + directory.resolve("n" + survivor), "none for " + wiped);
  }

  @Test
  void fiveMembers_started_areRefusedOnlyIfTheEmptyOnesAreAMajority() throws Exception {
    store(CLUSTER_ID, members(2380, 22380, 32380, 42380, 52380), 1, 3, 5);

    assertAccepted("5");
    FileOperations.deleteTree(directory.resolve("n1/member"));
    assertRefused("5", "none for n1, n2, n4");
  }

  @Test
  void wipedMember_bootstrappedWithAnotherClusterId_doesNotBlockTheOthers() throws Exception {
    store(CLUSTER_ID + 1, members(2380, 22380, 32380), 1);
    store(CLUSTER_ID, members(2380, 22380, 32380), 2, 3);

    assertAccepted("3");
  }

  @Test
  void memberAddedElsewhere_originalSize_isAccepted() throws Exception {
    store(CLUSTER_ID, members(2380, 22380), 1);

    assertAccepted("1");
  }

  @Test
  void memberAddedOnItsOwnPort_leftOut_isAccepted() throws Exception {
    store(CLUSTER_ID, members(2380, 9000), 1, 2);

    assertAccepted("1");
    assertRefused("2", "start each member with 'kvorum server'");
  }

  @Test
  void memberRemoved_started_isRefusedOnlyWithoutItsData() throws Exception {
    store(CLUSTER_ID, members(2380, 22380), 1, 2, 3);

    assertAccepted("2");
    assertAccepted("3");
    FileOperations.deleteTree(directory.resolve("n3"));
    assertRefused("3", remedy(2, "`."));
  }

  @Test
  void membersOfTwoClusters_startedTogether_areRefused() throws Exception {
    store(CLUSTER_ID, members(2380), 1);
    store(CLUSTER_ID + 1, members(2380, 22380, 32380), 2, 3);

    assertRefused("3", "n2 has the data of another cluster", remedy(1, "`."));
    assertAccepted("1");
  }

  @Test
  void dataDirectoryOfAMember_given_isRefused() throws Exception {
    Files.createDirectories(directory.resolve("member/wal"));

    assertRefused("1", "run `kvorum server --data-dir '" + directory + "'`");
  }
}
