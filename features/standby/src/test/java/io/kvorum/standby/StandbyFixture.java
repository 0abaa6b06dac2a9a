package io.kvorum.standby;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.admin.AdminFeature;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.PromoteRequest.Action;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.server.RunningMember;
import io.kvorum.server.feature.Feature;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/// A Kvorum source of one member, and the standbys that a test starts for it. All run in this JVM.
final class StandbyFixture {
  private static final StandbyLimits SMALL_LIMITS =
      new StandbyLimits(4 << 10, 16, Duration.ofMillis(200));
  private static final List<Feature> FEATURES =
      List.of(new StandbyFeature(() -> SMALL_LIMITS), new AdminFeature());

  private final Path directory;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  /// The member that the next standby will follow.
  RunningMember source;

  /// The client through which the other methods read and write the source.
  RpcClient primary;

  StandbyFixture(Path directory) throws Exception {
    this.directory = directory;
    source =
        track(
            new RunningMember(directory.resolve("source"), builder -> builder.features(FEATURES)));
    primary = connect(source);
  }

  /// Closes the members and clients, newest first.
  void stop() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  <T extends AutoCloseable> T track(T resource) {
    resources.push(resource);
    return resource;
  }

  RpcClient connect(RunningMember member) {
    return track(
        RpcClient.builder(member.endpoint())
            .credentials("root", "pw")
            .allowPlaintextCredentials()
            .build());
  }

  RunningMember startStandby(String name, String... settings) throws Exception {
    return track(
        RunningMember.cluster(
                directory.resolve(name),
                1,
                builder -> {
                  builder.features(FEATURES);
                  for (int i = 0; i < settings.length; i += 2) {
                    builder.set(settings[i], settings[i + 1]);
                  }
                  return builder
                      .set("standby-of", source.endpoint())
                      .set("standby-user", "root:pw");
                })
            .getFirst());
  }

  /// Starts a standby of three members that has no credentials for the source.
  List<RunningMember> startAnonymousStandby() throws Exception {
    List<RunningMember> members =
        RunningMember.cluster(
            directory.resolve("standby"),
            3,
            builder -> builder.features(FEATURES).set("standby-of", source.endpoint()));
    members.forEach(this::track);
    return members;
  }

  /// Returns a client without credentials.
  RpcClient connectAnonymously(RunningMember member) {
    return track(RpcClient.builder(member.endpoint()).build());
  }

  static StandbyStatus status(RpcClient standby) {
    return standby
        .calls()
        .read(StandbyGrpc.getStatusMethod(), StandbyRequest.getDefaultInstance())
        .join()
        .getStatus();
  }

  static void request(RpcClient standby, Action action) {
    var request = PromoteRequest.newBuilder().setAction(action).setRevisionBump(1_000);
    var _ =
        standby
            .calls()
            .write(
                StandbyGrpc.getPromoteMethod(),
                request.setAttempt(status(standby).getAttempt()).build())
            .join();
  }

  /// Repeats a request until the standby has carried it out, as `kvorum promote` does.
  static void advance(RpcClient standby, Action action, Phase target) {
    eventually(() -> {
      if (status(standby).getPhase() != target) {
        request(standby, action);
      }
      assertThat(status(standby).getPhase()).isEqualTo(target);
    });
  }

  /// Returns the error of a verification, by whose end the standby has handled earlier requests.
  static String verify(RpcClient standby) {
    request(standby, Action.VERIFY);
    eventually(() -> assertThat(status(standby).getVerificationPending()).isFalse());
    return status(standby).getVerificationError();
  }

  static List<AlarmMember> alarms(RpcClient cluster) {
    return cluster.maintenance().alarms().join().getAlarmsList();
  }

  static List<String> warnings(RpcClient cluster) {
    return new AdminClient(cluster)
        .doctor().join().getFindingsList().stream()
            .filter(finding -> finding.getSeverity().compareTo(Finding.Severity.WARNING) >= 0)
            .map(finding -> finding.getMessage() + " " + finding.getRemedy())
            .toList();
  }

  static void awaitPhase(RpcClient standby, Phase phase) {
    eventually(() -> assertThat(status(standby).getPhase()).isEqualTo(phase));
  }

  static void awaitProblem(RpcClient standby, String text) {
    eventually(() -> assertThat(status(standby).getProgress().getProblem()).contains(text));
  }

  static List<KeyValue> keys(RpcClient client, long revision) {
    return client.kv().get(Get.of(RequestRange.all()).revision(revision)).join().getKvsList();
  }

  /// Returns the keys with a serializable read, which a standby serves even if it does not follow.
  static List<KeyValue> localKeys(RpcClient client) {
    return client.kv().get(Get.of(RequestRange.all()).serializable()).join().getKvsList();
  }

  static long revision(RpcClient client) {
    return client.kv().get("k").join().getHeader().getRevision();
  }

  @CanIgnoreReturnValue
  long put(String key, String value) {
    return primary.kv().put(key, value).join().getHeader().getRevision();
  }

  void enableAuth() {
    var _ = primary.auth().addUser("root", "pw").join();
    var _ = primary.auth().grantRole("root", "root").join();
    var _ = primary.auth().enable().join();
  }

  void awaitCaughtUp(RpcClient standby) {
    eventually(() -> assertThat(revision(standby)).isEqualTo(revision(primary)));
    assertThat(keys(standby, 0)).isEqualTo(keys(primary, 0));
  }
}
