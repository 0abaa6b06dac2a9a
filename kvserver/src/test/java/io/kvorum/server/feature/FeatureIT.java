package io.kvorum.server.feature;

import static io.kvorum.server.RunningMember.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.common.Invariant;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.RunningMember;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.member.StartupException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks when the server calls a feature.
class FeatureIT {
  @TempDir private Path directory;
  private final List<String> steps = new CopyOnWriteArrayList<>();
  private EmbeddedMember member;

  private class Recorder implements MemberExtension {
    private final String name;

    Recorder(String name) {
      this.name = name;
    }

    @Override
    public void prepare() throws StartupException {
      steps.add("prepare " + name);
    }

    @Override
    public void start() {
      steps.add("start " + name);
    }

    @Override
    public void stop() {
      steps.add("stop " + name + (isListening() ? " while listening" : ""));
    }

    @Override
    public void flush() {
      steps.add("flush " + name);
    }
  }

  @BeforeEach
  void choosePorts() throws IOException {
    member = EmbeddedMember.in(directory, "alone");
  }

  private KvorumServer start(Recorder... extensions) throws StartupException {
    List<Feature> features = Stream.of(extensions).<Feature>map(it -> _ -> _ -> it).toList();
    return member.builder(List.of(member)).features(features).start();
  }

  private boolean isListening() {
    try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), member.clientPort())) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  @Test
  void twoFeatures_serverCloses_takeEachStepTogetherAndStopAfterTheClients() throws Exception {
    start(new Recorder("a"), new Recorder("b")).close();

    assertThat(steps)
        .containsExactly(
            "prepare a",
            "prepare b",
            "start a",
            "start b",
            "stop a",
            "stop b",
            "flush a",
            "flush b");
  }

  @Test
  void featureThrowsEverywhere_memberRuns_servesAndReportsIt() throws Exception {
    var context = new AtomicReference<MemberContext>();
    Feature broken =
        _ ->
            attached -> {
              context.set(attached);
              attached
                  .supervisor()
                  .start(scope -> scope.onTick(_ -> Invariant.check(false, "bug")));
              return new MemberExtension() {
                @Override
                public void addHealth(HealthReport.Builder report) {
                  throw new IllegalStateException();
                }

                @Override
                public Optional<String> unavailability() {
                  throw new IllegalStateException();
                }

                @Override
                public long reservedDiskBytes(long storeBytes) {
                  throw new IllegalStateException();
                }

                @Override
                public void flush() {
                  throw new IllegalStateException();
                }
              };
            };

    try (var running = new RunningMember(directory, it -> it.features(List.of(broken)))) {
      eventually(
          () -> assertThat(running.metric("kvorum_feature_failing{feature=\"feature\"}")).isOne());
      ClusterReport cluster = requireNonNull(context.get()).health().reporter().collect().get();

      assertThat(cluster.reports().getFirst().getFeatureFailuresList()).hasSize(1);
      assertThat(running.put("key", "value")).isEqualTo(2);
      assertThat(running.getWithStatus("/readyz")).startsWith("200");
      running.assertNotStopped();
    }
  }

  @Test
  void feature_serverCrashes_isNotFlushed() throws Exception {
    start(new Recorder("a")).admin().crash();

    assertThat(steps).containsExactly("prepare a", "start a", "stop a");
  }

  @Test
  void feature_failsToPrepare_noneStartsAndAllStop() {
    Recorder failing =
        new Recorder("b") {
          @Override
          public void prepare() throws StartupException {
            throw new StartupException("b is not ready");
          }
        };

    assertThatThrownBy(() -> start(new Recorder("a"), failing)).hasMessage("b is not ready");
    assertThat(steps)
        .containsExactly("prepare a", "stop a while listening", "stop b while listening");
  }
}
