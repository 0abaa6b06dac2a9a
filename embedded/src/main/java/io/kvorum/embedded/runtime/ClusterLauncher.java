package io.kvorum.embedded.runtime;

import com.google.protobuf.ByteString;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PortReservations;
import io.kvorum.common.Threads;
import io.kvorum.embedded.Kvorum;
import io.kvorum.embedded.KvorumException;
import io.kvorum.embedded.runtime.fault.FaultInjector;
import io.kvorum.embedded.runtime.fault.MemberFaults;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.PasswordHasher;
import io.kvorum.server.config.GoDuration;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Assembles and starts one cluster from a builder's settings. The cluster keeps no reference to
/// the builder, which the application can go on to change.
final class ClusterLauncher {
  private static final int DURABLE_BCRYPT_COST = 10;
  private static final int TEMPORARY_BCRYPT_COST = 4;

  /// The first election, an election after a crash, and a leader's shutdown each take a few
  /// heartbeats. The election timeout keeps its default, so a slow machine does not cause
  /// elections.
  private static final Duration TEMPORARY_HEARTBEAT_INTERVAL = Duration.ofMillis(20);

  /// The default budgets assume that the member has the machine to itself.
  private static final long TEMPORARY_BUDGET_BYTES = 32L << 20;

  private final ClusterBuilder settings;
  private final ClusterResources resources = new ClusterResources();
  private final PortReservations ports = resources.add(new PortReservations());

  ClusterLauncher(ClusterBuilder settings) {
    this.settings = settings;
  }

  /// See [Kvorum.Builder#start].
  Kvorum launch() {
    try {
      return settings.dataDirectory.isPresent()
          ? launchDurable(settings.dataDirectory.get())
          : launchTemporary();
    } catch (IOException e) {
      resources.close();
      throw new KvorumException("cannot start " + settings.name + ": " + ErrorMessages.of(e), e);
    } catch (RuntimeException | Error e) {
      resources.close();
      throw e;
    }
  }

  private Kvorum launchDurable(Path directory) throws IOException {
    URI defaultUrl = URI.create(settings.scheme() + "://localhost:2380");
    URI peerUrl =
        settings.initialMembers.getOrDefault(settings.name, settings.peerUrl.orElse(defaultUrl));
    MemberSpec spec = newSpec(settings.name, directory, peerUrl);
    Map<String, String> configuration = new TreeMap<>(settings.mutualTls);
    settings.mutualTls.forEach((flag, file) -> configuration.put("peer-" + flag, file));
    if (!settings.joinEndpoints.isEmpty()) {
      configuration.put(
          "join",
          settings.joinEndpoints.stream().map(URI::toString).collect(Collectors.joining(",")));
    }
    if (!settings.initialMembers.isEmpty()) {
      configuration.put(
          "initial-cluster",
          settings.initialMembers.entrySet().stream()
              .map(member -> member.getKey() + "=" + member.getValue())
              .collect(Collectors.joining(",")));
      configuration.put("auto-replace", "true");
    }
    boolean isJoining =
        configuration.containsKey("join") || settings.serverSettings.containsKey("join");
    if (!settings.serverSettings.containsKey("join-auth-jwt-token")) { // also for auto-replace
      settings.rootPassword.ifPresent(
          password -> configuration.put("join-user", AuthState.ROOT + ":" + password));
    }
    Optional<ByteString> rootPasswordHash =
        settings
            .rootPassword
            .filter(password -> !isJoining)
            .map(password -> hash(password, DURABLE_BCRYPT_COST));

    MemberSupervisor member = newMember(spec, configuration, Optional.empty());
    ClusterAdmin admin = start(List.of(member));
    if (isJoining || !settings.initialMembers.isEmpty()) {
      admin.awaitPromotion(member);
    }
    rootPasswordHash.ifPresent(admin::enableAuth);
    return new EmbeddedCluster(admin, Optional.empty(), Optional.empty(), resources);
  }

  private Kvorum launchTemporary() throws IOException {
    Path directory = Files.createTempDirectory("kvorum-");
    resources.add(() -> FileOperations.deleteTree(directory));
    List<MemberSpec> specs = new ArrayList<>();
    for (int i = 1; i <= settings.size; i++) {
      String name = settings.size == 1 ? settings.name : settings.name + "-" + i;
      specs.add(newSpec(name, directory.resolve("member-" + i), URI.create("http://127.0.0.1:0")));
    }
    Optional<GeneratedCertificate> certificate =
        settings.generatesCertificate
            ? Optional.of(GeneratedCertificate.generate(directory, specs.getFirst().clientUrl()))
            : Optional.empty();
    Map<String, String> configuration = temporaryConfiguration(specs, certificate);
    Optional<ByteString> rootPasswordHash =
        settings.rootPassword.map(password -> hash(password, TEMPORARY_BCRYPT_COST));
    FaultInjector faults = new FaultInjector();

    ClusterAdmin admin =
        start(
            specs.stream()
                .map(spec -> newMember(spec, configuration, Optional.of(faults.newMember())))
                .toList());
    rootPasswordHash.ifPresent(admin::enableAuth);
    TemporaryCluster temporary = new TemporaryCluster(admin, faults, rootPasswordHash);
    return new EmbeddedCluster(admin, Optional.of(temporary), certificate, resources);
  }

  private static Map<String, String> temporaryConfiguration(
      List<MemberSpec> specs, Optional<GeneratedCertificate> certificate) {
    Map<String, String> flags = new TreeMap<>();
    flags.put(
        "initial-cluster",
        specs.stream()
            .map(spec -> spec.name() + "=" + spec.peerUrl())
            .collect(Collectors.joining(",")));
    flags.put("unsafe-no-fsync", "true");
    flags.put("heartbeat-interval", String.valueOf(TEMPORARY_HEARTBEAT_INTERVAL.toMillis()));
    flags.put("bcrypt-cost", String.valueOf(TEMPORARY_BCRYPT_COST));
    for (String budget : List.of("storage", "read", "network")) {
      flags.put("kvorum-" + budget + "-memory-bytes", String.valueOf(TEMPORARY_BUDGET_BYTES));
    }
    certificate.ifPresent(
        files -> {
          flags.put("cert-file", files.certificate().toString());
          flags.put("key-file", files.key().toString());
        });
    return flags;
  }

  private static ByteString hash(String password, int bcryptCost) {
    return new PasswordHasher(Runnable::run, bcryptCost).hash(password, () -> false).join();
  }

  private MemberSpec newSpec(String name, Path directory, URI peerUrl) throws IOException {
    URI clientUrl = settings.clientUrl.orElse(URI.create(settings.scheme() + "://127.0.0.1:0"));
    return new MemberSpec(name, directory, reserve(clientUrl), reserve(peerUrl));
  }

  /// Keeps the port while the member is stopped, and returns `url` with port 0 replaced.
  private URI reserve(URI url) throws IOException {
    try {
      int port = ports.reserve(url.getHost(), url.getPort());
      return URI.create(url.getScheme() + "://" + url.getHost() + ":" + port);
    } catch (IOException e) {
      throw new IOException("cannot listen on " + url, e);
    }
  }

  private MemberSupervisor newMember(
      MemberSpec spec, Map<String, String> configuration, Optional<MemberFaults> faults) {
    Map<String, String> flags = new TreeMap<>(configuration);
    if (!settings.historyRetention.isZero()) {
      flags.put("auto-compaction-retention", GoDuration.format(settings.historyRetention));
    }
    flags.putAll(settings.serverSettings);
    Consumer<Throwable> listener = settings.failureListener;
    // Created on the application's thread, so the listener gets the application's class loader.
    Executor listenerThread = Threads.threadPerTask(spec.name() + "-failure-listener");
    return resources.add(
        new MemberSupervisor(
            spec,
            server -> server.setAll(flags),
            faults,
            cause -> listenerThread.execute(() -> listener.accept(cause))));
  }

  private ClusterAdmin start(List<MemberSupervisor> members) {
    ClusterAdmin admin = new ClusterAdmin(members);

    members.forEach(MemberSupervisor::start);
    admin.awaitServing(members, Deadline.never("the members to start"));
    return admin;
  }
}
