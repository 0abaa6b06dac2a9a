package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.cluster.GroupMember;
import io.kvorum.benchmarks.cluster.MemberGroup;
import io.kvorum.benchmarks.load.Access;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.LoadResult.Second;
import io.kvorum.benchmarks.load.Progress;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.testkit.CertificateFiles;
import io.kvorum.testkit.EtcdPrograms;
import io.kvorum.testkit.HandshakeCrowd;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Puts a steady load on a member over TLS. Measures how much it is delayed by 1,000 new
/// connections per second, and by 1,000 handshakes that never end.
///
/// The new clients are a process that only runs while a core is idle (`testkit/etcd/connect`).
/// Elsewhere they would have machines of their own, so here they get the time that the server and
/// the load leave. If that is not enough, they connect less often.
record HandshakeCase(
    String name,
    Workload steady,
    SslContext encryption,
    CertificateFiles certificates,
    List<Bar> bars)
    implements Case {
  private static final int CONNECTIONS = 4;
  private static final int IN_FLIGHT = 8;
  private static final int RATE = 500;
  private static final int NEW_PER_SECOND = 1_000;
  private static final int ENDLESS = 1_000;
  private static final Duration SETTLING = Duration.ofSeconds(1);

  @Override
  public List<Second> warm(MemberGroup group, Duration time)
      throws IOException, InterruptedException {
    Process connecting = connect(group, time);
    List<Second> timeline = run(plan(group, time).at(RATE), steady).timeline();
    double _ = rateOf(connecting);
    return timeline;
  }

  @Override
  public Map<Figure, Double> measure(MemberGroup group, Duration time)
      throws IOException, InterruptedException {
    LoadPlan plan = plan(group, time);
    LoadResult alone = run(plan.at(RATE), steady);
    Process connecting = connect(group, time);
    LoadResult besideConnections = run(plan.at(RATE), steady);
    double connections = rateOf(connecting);
    int port = Integer.parseInt(plan.endpoints().getFirst().replaceFirst(".*:", ""));
    try (HandshakeCrowd _ = HandshakeCrowd.begin(port, ENDLESS)) {
      double besideHandshakes = run(plan.at(RATE), steady).millisAt(99);
      return Map.of(
          Figure.CONNECTIONS,
          connections,
          Figure.P50_ALONE,
          alone.millisAt(50),
          Figure.P50_BESIDE_CONNECTIONS,
          besideConnections.millisAt(50),
          Figure.P99_ALONE,
          alone.millisAt(99),
          Figure.P99_BESIDE_CONNECTIONS,
          besideConnections.millisAt(99),
          Figure.BESIDE_CONNECTIONS,
          besideConnections.millisAt(99) / alone.millisAt(99),
          Figure.BESIDE_HANDSHAKES,
          besideHandshakes / alone.millisAt(99));
    }
  }

  private LoadPlan plan(MemberGroup group, Duration time) throws IOException {
    GroupMember member = group.leader();
    return LoadPlan.closed(List.of(member.encryptedEndpoint()), CONNECTIONS, IN_FLIGHT)
        .with(Access.encrypted(encryption))
        .lasting(SETTLING, time);
  }

  /// Starts clients that connect for as long as a load of this length lasts.
  private Process connect(MemberGroup group, Duration time) throws IOException {
    Path program =
        EtcdPrograms.find("connect").orElseThrow(() -> new IOException(EtcdPrograms.REMEDY));
    return new ProcessBuilder(
            "chrt",
            "--idle",
            "0",
            program.toString(),
            "-endpoint=" + group.leader().encryptedEndpoint(),
            "-cert=" + certificates.certificate(),
            "-key=" + certificates.key(),
            "-rate=" + NEW_PER_SECOND,
            "-seconds=" + SETTLING.plus(time).toSeconds())
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  /// Waits for the clients, and returns how many have connected per second.
  private static double rateOf(Process connecting) throws IOException, InterruptedException {
    String rate = new String(connecting.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    if (connecting.waitFor() != 0) {
      throw new IOException("the new clients could not connect");
    }
    return Double.parseDouble(rate);
  }

  private LoadResult run(LoadPlan plan, Workload load) throws IOException, InterruptedException {
    try (LoadGenerator generator = new LoadGenerator(plan, Progress.none())) {
      LoadResult result = generator.run(load);
      if (result.total().failed() > 0) {
        throw new IOException(name + ": operations failed: " + result.total().failures());
      }
      return result;
    }
  }
}
