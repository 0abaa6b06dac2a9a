package io.kvorum.server;

import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.common.Threads;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.health.ClusterMonitor;
import io.kvorum.server.health.DiagnosticCheck;
import io.kvorum.server.health.metrics.Meters;
import io.kvorum.server.member.config.MemberConfig;
import io.kvorum.server.pipeline.ServiceContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.function.LongConsumer;

/// The view of a [LocalMember] that its features get.
record FeatureContext(LocalMember member, ClientApi api) implements MemberContext {
  @Override
  public MemberConfig config() {
    return member.config;
  }

  @Override
  public MemberStorage storage() {
    return member.storage;
  }

  @Override
  public ServiceContext pipeline() {
    return api.context;
  }

  @Override
  public Clients clients() {
    return new Clients(member.server.clients.port().budget(), api.watch, api.auth);
  }

  @Override
  public ReplicatedLog log() {
    return member.replica;
  }

  @Override
  public OnlineBackupSource backups() {
    return member.backups;
  }

  @Override
  public ClusterMonitor health() {
    return member.monitor;
  }

  @Override
  public List<DiagnosticCheck> diagnosticChecks() {
    return member.server.diagnosticChecks;
  }

  @Override
  public boolean lacksDiskSpace() {
    return member.diskGuard.rejectsGrowth();
  }

  @Override
  public Meters meters() {
    return member.server.metrics.member().meters();
  }

  @Override
  public void schedule(Duration period, LongConsumer task) {
    member.threads.scheduleAtFixedRate(period.toMillis(), task);
  }

  @Override
  public ThreadFactory threads(String name) {
    return Threads.withHandler(Threads.factory(name), member.resources);
  }
}
