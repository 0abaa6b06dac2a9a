package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.LocalPeerHandler;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.membership.MemberChangeProposer;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Member 1 queries the status of members 2 and 3.
class PeerBroadcasterTest {
  private static final MemberId SENDER = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final MemberId THREE = new MemberId(3);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final ManualClock clock = new ManualClock();
  private final InMemoryPeerNetwork inMemoryPeerNetwork = new InMemoryPeerNetwork();
  private final StubHashSource thirdHashSource = new StubHashSource();
  private final PeerRpc sender = newRpc(SENDER, new StubHashSource());
  private Membership members = membersOf(SENDER, TWO, THREE);
  private final PeerBroadcaster broadcaster =
      new PeerBroadcaster(
          SENDER, sender, () -> new ClusterState(Alarms.NONE, members, Optional.empty()));

  PeerBroadcasterTest() {
    var _ = newRpc(TWO, new StubHashSource());
    var _ = newRpc(THREE, thirdHashSource);
  }

  private static Membership membersOf(MemberId... ids) {
    Membership.Builder members = Membership.newBuilder();
    for (MemberId id : ids) {
      members.addMembers(Member.newBuilder().setId(id.value()));
    }
    return members.build();
  }

  /// Creates a member with no known leader.
  private PeerRpc newRpc(MemberId self, StubHashSource hashSource) {
    FakeRaftStatus status = new FakeRaftStatus(self);
    PeerRpc calls =
        new PeerRpc(
            self.value() << 32,
            inMemoryPeerNetwork.transportFor(self),
            PeerRpc.Limits.DEFAULT,
            clock);
    inMemoryPeerNetwork.join(
        self,
        calls,
        new LocalPeerHandler(
            new ManualLocalLessor(),
            new MemberChangeProposer(new RecordingLeaderOperations(status), _ -> Optional.empty()),
            hashSource::hash,
            StubHashSource.VERSION,
            request ->
                CompletableFuture.completedFuture(
                    Optional.of(new PeerResponse.Admin(request.payload()))
                        .filter(_ -> self.equals(TWO)))));
    return calls;
  }

  private CompletableFuture<NavigableMap<MemberId, Optional<PeerResponse.Hash>>> requestHashes() {
    return broadcaster.broadcast(new PeerRequest.Hash(17), TIMEOUT);
  }

  @Test
  void allPeersRespond_resultIsComplete() {
    var hashes = requestHashes();
    var versions = broadcaster.broadcast(new PeerRequest.Version(), TIMEOUT);
    assertThat(hashes).isNotDone();
    inMemoryPeerNetwork.deliver();

    Optional<PeerResponse.Hash> hash = Optional.of(StubHashSource.hashAt(17));
    assertThat(hashes).isCompletedWithValueMatching(Map.of(TWO, hash, THREE, hash)::equals);
    Optional<PeerResponse.Version> version = Optional.of(StubHashSource.VERSION);
    assertThat(versions).isCompletedWithValueMatching(Map.of(TWO, version, THREE, version)::equals);
  }

  @Test
  void peerDisconnectedOrBusy_itsResponseIsEmpty() {
    thirdHashSource.isBusy = true;
    var busy = requestHashes();
    inMemoryPeerNetwork.deliver();
    inMemoryPeerNetwork.disconnect(TWO);
    var unconnected = requestHashes();
    inMemoryPeerNetwork.deliver();

    assertThat(busy.join().get(TWO)).isPresent();
    assertThat(busy.join().get(THREE)).isEmpty();
    assertThat(unconnected.join().get(TWO)).isEmpty();
  }

  @Test
  void peerUnresponsive_itsResponseIsEmptyAfterTimeout() {
    var hashes = requestHashes();
    inMemoryPeerNetwork.dropInFlight();

    sender.tick(clock.advance(TIMEOUT.minusNanos(1)));
    assertThat(hashes).isNotDone();
    sender.tick(clock.advance(Duration.ofNanos(1)));

    assertThat(hashes.join().get(TWO)).isEmpty();
  }

  @Test
  void adminMethodKnownToOnePeer_broadcast_otherResponseIsEmpty() {
    ByteString payload = ByteString.copyFromUtf8("payload");

    var responses = broadcaster.broadcast(new PeerRequest.Admin("echo", payload), TIMEOUT);
    inMemoryPeerNetwork.deliver();

    assertThat(responses).isDone();
    assertThat(responses.join().get(TWO)).contains(new PeerResponse.Admin(payload));
    assertThat(responses.join().get(THREE)).isEmpty();
  }

  @Test
  void noPeers_completesImmediately() {
    members = membersOf(SENDER);

    assertThat(broadcaster.broadcast(new PeerRequest.Version(), TIMEOUT).join()).isEmpty();
  }
}
