package io.kvorum.chain;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.FileOperations;
import io.kvorum.e2e.Polling;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.StatusRequest;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// The steps that hand the store to another server or cluster without a restore.
record ClusterSteps(Chain chain) {
  private static final Pattern IS_CONFIRMED =
      Pattern.compile("(?m)^kvorum_state_confirmed_index [1-9]");

  void switchInPlace() throws IOException {
    chain.stopOrKill(chain.node);
    chain.node = chain.startKvorum(chain.node.member());
    chain.model.forgetUndoWindow();
  }

  void revert() throws IOException {
    Member member = chain.node.member();
    chain.stopOrKill(chain.node);
    chain.kvorum.snapshot(Chain.strings("revert", "--data-dir", member.data()));
    chain.node = chain.startEtcd(member);
  }

  /// The source changes after the standby's first copy too. It does not compact then, because the
  /// standby would follow that only at its next verification.
  void promoteStandby() throws Exception {
    Node source = chain.node;
    Member member =
        chain
            .newMember()
            .with("standby-of", source.member().clientUrl())
            .with("standby-user", StoreClient.ROOT_CREDENTIALS);
    Node standby = chain.startKvorum(member);
    awaitRevision(standby);
    for (int count = chain.random.nextInt(6); count > 0; count--) {
      chain.writes().changeData();
    }
    // The standby may not have noticed yet that auth has been enabled or disabled.
    chain.kvorum.ctl(standby.commandAsRoot("promote", "--cutover=true"));
    source.kill();
    standby.client().onAuthChanged(chain.model.isAuthEnabled);
    chain.node = standby;
    chain.model.forgetUndoWindow();
  }

  private void awaitRevision(Node node) {
    Polling.await("revision " + chain.model.revision())
        .ignoreExceptions()
        .until(() -> node.client().readAll(0).getHeader().getRevision() == chain.model.revision());
  }

  /// A new member is sent a snapshot, because no log has the entries that precede the bootstrap.
  void replaceByJoining() throws Exception {
    Node joined = join();
    chain.writes().changeAnything();
    shrinkTo(joined, List.of(chain.node));
  }

  /// Damages a stopped member's store, and continues with that member once its peers have repaired
  /// it. That requires three voters.
  void repair() throws Exception {
    Node leader = chain.node;
    Node bystander = join();
    Node damaged = join();
    chain.writes().changeAnything();
    chain.stopOrKill(damaged);
    Path files = damaged.member().data().resolve("member");
    for (Path database : entries(files, "db")) {
      Files.writeString(database.resolve("CURRENT"), "garbage");
    }
    chain.writes().changeAnything();

    Node repaired = chain.start(chain.kvorum, damaged.member());

    assertThat(entries(files, "repaired-")).hasSize(1);
    awaitConfirmed(repaired);
    shrinkTo(repaired, List.of(leader, bystander));
  }

  private static List<Path> entries(Path directory, String prefix) throws IOException {
    return FileOperations.list(directory).stream()
        .filter(entry -> entry.getFileName().toString().startsWith(prefix))
        .toList();
  }

  /// Forces a new cluster on the only member, or on the follower of two. With two voters, both have
  /// every acknowledged write.
  void forceNewCluster() throws Exception {
    Node survivor = chain.node;
    if (chain.random.nextBoolean()) {
      survivor = join();
      chain.writes().changeAnything();
      chain.node.kill();
    }
    survivor.kill();
    Member member = survivor.member().withoutExtraSettings().with("force-new-cluster", true);
    boolean keepsRevision = chain.random.nextBoolean();
    if (keepsRevision) {
      member = member.with("force-new-cluster-bump", 0);
    }
    chain.startKvorum(member).kill();
    // As in the runbook. The flag would not act again before a start without it.
    chain.node = chain.startKvorum(member.withoutExtraSettings());
    if (!keepsRevision) {
      chain.acceptBump(chain.model.revision() + 1);
    }
  }

  /// Adds a voter.
  private Node join() throws IOException {
    Member member = chain.newMember().with("join", chain.node.member().clientUrl());
    if (chain.model.isAuthEnabled) {
      member = member.with("join-user", StoreClient.ROOT_CREDENTIALS);
    }
    chain.note("  %s joins", member.name());
    Node joined = chain.startKvorum(member);
    var list = MemberListRequest.newBuilder().setLinearizable(true).build();
    Polling.await("the new member's promotion")
        .until(() ->
            chain.node.client().cluster().memberList(list).getMembersList().stream()
                .noneMatch(it -> it.getIsLearner()));
    awaitConfirmed(joined);
    return joined;
  }

  /// For about a second after it has installed a snapshot, a member does not count toward the
  /// majority that a repair requires (raft-S12).
  private static void awaitConfirmed(Node node) {
    URI metrics = URI.create(node.member().clientUrl() + "/metrics");
    Polling.await("the confirmation of " + node.member().name())
        .until(() -> {
          try (InputStream text = metrics.toURL().openStream()) {
            return IS_CONFIRMED.matcher(new String(text.readAllBytes(), UTF_8)).find();
          }
        });
  }

  /// Removes the other members, so that later steps depend on the survivor's files alone.
  private void shrinkTo(Node survivor, List<Node> others) throws Exception {
    others.forEach(other -> other.client().onAuthChanged(chain.model.isAuthEnabled));
    survivor.client().onAuthChanged(chain.model.isAuthEnabled);
    long survivorId = Chain.id(survivor);
    for (Node other : others) {
      var maintenance = other.client().maintenance();
      if (maintenance.status(StatusRequest.getDefaultInstance()).getLeader() == Chain.id(other)) {
        var _ =
            maintenance.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(survivorId).build());
      }
    }
    for (Node other : others) {
      var request = MemberRemoveRequest.newBuilder().setID(Chain.id(other)).build();
      var _ = survivor.client().cluster().memberRemove(request);
      other.kill();
    }
    chain.node = survivor;
  }
}
