package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.emulation.PeerLink;
import io.kvorum.benchmarks.emulation.SlowDisks;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Runs another case with the delays of a deployment. They change while the members keep running,
/// so all deployments share one long warm-up. A title such as "minute 15" is therefore right only
/// if the cases before it have run too.
record DeployedCase(
    PeerLink link, Deployment deployment, String title, Schedule schedule, BenchmarkCase inner)
    implements BenchmarkCase {

  @Override
  public String name() {
    return deployment.label + ", " + title;
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return inner.ratios();
  }

  @Override
  public Schedule schedule(Schedule ofSuite) {
    return schedule;
  }

  @Override
  public void prepare(Cluster kvorum, Cluster etcd) throws IOException, InterruptedException {
    link.setRoundTrip(deployment.roundTrip);
    SlowDisks.setDelay(kvorum, deployment.syncDelay);
    SlowDisks.setDelay(etcd, deployment.syncDelay);
    inner.prepare(kvorum, etcd);
  }

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    inner.warmUp(cluster, duration);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    return inner.measure(cluster, duration);
  }
}
