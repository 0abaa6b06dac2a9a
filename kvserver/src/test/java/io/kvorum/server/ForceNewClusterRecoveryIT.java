package io.kvorum.server;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.state.RevisionBump;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.member.bootstrap.Bootstrapper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests forcing a new cluster from one of three members whose log ends with entries that it does
/// not know to be committed (decision 20).
class ForceNewClusterRecoveryIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("acknowledged elsewhere");
  private static final MemberId LEADER = new MemberId(0x5ead);
  private static final long ADDED_MEMBER_ID = 70;
  private static final ChannelCredentials NO_TLS = InsecureChannelCredentials.create();

  @TempDir private Path directory;
  private int oldPeerPort;
  private String clientUrl = "";
  private String peerUrl = "";

  @BeforeEach
  void choosePorts() throws IOException {
    oldPeerPort = loopbackPort();
    clientUrl = "http://127.0.0.1:" + loopbackPort();
    peerUrl = "http://127.0.0.1:" + loopbackPort();
  }

  private KvorumServer.Builder builder() {
    return KvorumServer.builder()
        .set("name", "a")
        .dataDir(directory.resolve("data"))
        .set("listen-client-urls", clientUrl)
        .set("listen-peer-urls", peerUrl)
        .set(
            "initial-cluster",
            EmbeddedMember.initialCluster(
                Map.of(
                    "a",
                    List.of(URI.create(peerUrl)),
                    "b",
                    List.of(URI.create("http://127.0.0.1:" + oldPeerPort)),
                    "c",
                    List.of(URI.create("http://127.0.0.1:2")))));
  }

  private MemberConfig config() {
    return EmbeddedMember.resolve(builder());
  }

  private MemberConfig forceNewClusterConfig() {
    return EmbeddedMember.resolve(builder().set("force-new-cluster", "true"));
  }

  private interface StorageAction {
    void run(MemberStorage files) throws IOException;
  }

  private void open(MemberConfig config, StorageAction storageAction) throws Exception {
    LogOptions logOptions = LogOptions.defaults(System::nanoTime);
    InitialCluster cluster = config.identity().cluster();
    var directory =
        Bootstrapper.openDirectory(
            config,
            logOptions,
            new Lifecycle(),
            () -> BootstrapInfo.forNewCluster("a", cluster.members(), cluster.token()));
    MemberStorage files =
        Bootstrapper.openStorage(config, directory, StoreOptions.defaults(), logOptions);
    try {
      storageAction.run(files);
    } finally {
      files.openedLog().log().close();
      files.close();
    }
  }

  /// Appends a put and a member add, both in term 2. The member's commit index covers only the
  /// bootstrap entry before them.
  private void writeUncommittedTail() throws Exception {
    LogCommand.Builder put =
        LogCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(KEY).setValue(KEY));
    LogCommand.Builder addition =
        LogCommand.newBuilder()
            .setMemberChange(
                MemberChange.newBuilder()
                    .setAdded(
                        MemberChange.Added.newBuilder()
                            .setId(ADDED_MEMBER_ID)
                            .addPeerUrls("http://127.0.0.1:3")));
    append(
        new HardState(new TermAndVote(2, Optional.of(LEADER)), 1),
        entry(2, EntryKind.NORMAL, put),
        entry(3, EntryKind.CONFIGURATION, addition));
  }

  private static Entry entry(long index, EntryKind kind, LogCommand.Builder command) {
    ProposalId id = new ProposalId(new ProposalId.Proposer(LEADER, 1), index);
    return new Entry(
        new EntryId(2, index), kind, CommandCodec.encode(Principal.MEMBER, command, id, 0));
  }

  private void append(HardState state, Entry... entries) throws Exception {
    Persist command = new Persist(1, Optional.of(state), List.of(entries), Optional.empty());
    open(config(), files -> files.openedLog().log().append(List.of(command)));
  }

  /// Starts the member, checks that it applied the put from [#writeUncommittedTail], and returns
  /// the cluster's member IDs.
  private List<Long> membersServedBy(KvorumServer.Builder builder) throws Exception {
    List<Integer> exitCodes = new ArrayList<>();
    ManagedChannel channel =
        Grpc.newChannelBuilder(URI.create(clientUrl).getAuthority(), NO_TLS).build();
    try (KvorumServer _ =
        builder.onFailure(_ -> exitCodes.add(1)).onRemoval(() -> exitCodes.add(0)).start()) {
      assertThat(
              KVGrpc.newBlockingStub(channel)
                  .range(RangeRequest.newBuilder().setKey(KEY).build())
                  .getKvsList())
          .hasSize(1);
      return ClusterGrpc.newBlockingStub(channel)
          .memberList(MemberListRequest.getDefaultInstance())
          .getMembersList()
          .stream()
          .map(member -> member.getID())
          .toList();
    } finally {
      channel.shutdownNow();
      assertThat(exitCodes).isEmpty();
    }
  }

  @Test
  void uncommittedTail_forceNewCluster_isCommittedByEntryInNewTerm() throws Exception {
    writeUncommittedTail();
    PeerIdentity[] before = new PeerIdentity[1];
    open(config(), files -> before[0] = files.identity());

    open(
        forceNewClusterConfig(),
        files -> {
          RecoveredLog recovered = files.openedLog().recoveredLog();
          TermAndVote ownTerm = new TermAndVote(3, Optional.of(files.self()));
          assertThat(recovered.last()).isEqualTo(new EntryId(3, 5));
          assertThat(recovered.hardState()).isEqualTo(new HardState(ownTerm, 5));
          assertThat(recovered.hardState().commitIndex()).isEqualTo(5);
          assertThat(files.identity().clusterId()).isEqualTo(before[0].clusterId());
          assertThat(files.identity().storeUuid()).isEqualTo(before[0].storeUuid());
          assertThat(files.self()).isEqualTo(before[0].member());
        });
  }

  @Test
  void uncommittedTail_forceNewCluster_isAppliedButAddedMemberIsRemoved() throws Exception {
    writeUncommittedTail();
    List<Long> self = new ArrayList<>();
    open(config(), files -> self.add(files.self().value()));

    assertThat(membersServedBy(builder().set("force-new-cluster", "true"))).isEqualTo(self);
    assertThat(membersServedBy(builder().set("force-new-cluster", "true")))
        .as("forced again")
        .isEqualTo(self);
    assertThat(membersServedBy(builder())).as("started normally").isEqualTo(self);
  }

  @Test
  void lostMembersMayHaveLaterRevisions_forceNewCluster_skipsThemOnce() throws Exception {
    writeUncommittedTail();

    long floor = RevisionBump.floor(System.currentTimeMillis());

    long revision = bumpedRevision(builder().set("force-new-cluster", "true"));

    assertThat(revision).isBetween(floor, RevisionBump.floor(System.currentTimeMillis()));
    assertThat(bumpedRevision(builder().set("force-new-cluster", "true"))).isEqualTo(revision);
    assertThat(bumpedRevision(builder())).isEqualTo(revision);
  }

  /// A member that is upgraded before it has flushed its store replays that entry.
  @Test
  void entryOfABuildWithoutTheFloor_replayed_addsExactlyItsAmount() throws Exception {
    writeUncommittedTail();
    List<Long> self = new ArrayList<>();
    open(config(), files -> self.add(files.self().value()));
    LogCommand.Builder forced = LogCommand.newBuilder();
    forced
        .getMemberChangeBuilder()
        .getSoleMemberBuilder()
        .setId(self.getFirst())
        .setIncarnationId(7)
        .setRevisionBump(500_000_000);
    append(
        new HardState(new TermAndVote(2, Optional.of(LEADER)), 4),
        entry(4, EntryKind.CONFIGURATION, forced));

    assertThat(bumpedRevision(builder())).isEqualTo(500_000_002);
  }

  private long bumpedRevision(KvorumServer.Builder builder) throws Exception {
    ManagedChannel channel =
        Grpc.newChannelBuilder(URI.create(clientUrl).getAuthority(), NO_TLS).build();
    try (KvorumServer _ = builder.start()) {
      var kv = KVGrpc.newBlockingStub(channel);
      RangeRequest.Builder get = RangeRequest.newBuilder().setKey(KEY);
      long revision = kv.range(get.build()).getHeader().getRevision();
      assertThatThrownBy(() -> kv.range(get.setRevision(3).build()))
          .hasMessageContaining("required revision has been compacted");
      return revision;
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void killedAfterLogRewrite_restartedWithoutFlag_isSingleMemberCluster() throws Exception {
    writeUncommittedTail();
    List<Long> self = new ArrayList<>();
    open(forceNewClusterConfig(), files -> self.add(files.self().value()));

    assertThat(membersServedBy(builder())).isEqualTo(self);
  }

  @Test
  void logReplayed_afterForceNewCluster_doesNotConnectToOldMembers() throws Exception {
    writeUncommittedTail();
    open(forceNewClusterConfig(), _ -> {});

    try (ServerSocket old = new ServerSocket(oldPeerPort, 50, InetAddress.getLoopbackAddress())) {
      old.setSoTimeout(1);
      assertThat(membersServedBy(builder())).hasSize(1);
      assertThatThrownBy(old::accept).isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void removedMember_forceNewCluster_isAMemberAgain() throws Exception {
    writeUncommittedTail();
    List<Long> self = new ArrayList<>();
    open(config(), files -> self.add(files.self().value()));
    LogCommand.Builder removal =
        LogCommand.newBuilder()
            .setMemberChange(MemberChange.newBuilder().setRemoved(self.getFirst()));
    append(
        new HardState(new TermAndVote(2, Optional.of(LEADER)), 4),
        entry(4, EntryKind.CONFIGURATION, removal));

    assertThat(membersServedBy(builder().set("force-new-cluster", "true"))).isEqualTo(self);
  }

  @Test
  void newDirectory_forceNewCluster_isRefused() {
    assertThatThrownBy(() -> open(forceNewClusterConfig(), _ -> {}))
        .hasMessageContaining("is empty");
  }
}
