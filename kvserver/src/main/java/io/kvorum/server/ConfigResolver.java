package io.kvorum.server;

import static io.kvorum.server.ConfigException.check;

import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.ReconfigurationChecks;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.AutoCompaction;
import io.kvorum.server.config.MemberConfig.CorruptionCheckConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Listeners;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Turns a builder's settings into a [MemberConfig]. Derives the defaults that depend on other
/// settings, rejects conflicting settings, and logs warnings, using etcd's messages where they
/// exist.
final class ConfigResolver {
  private static final Logger log = LoggerFactory.getLogger(ConfigResolver.class);

  private static final long RECOMMENDED_MAX_QUOTA_BYTES = 8L << 30;
  private static final long RECOMMENDED_MAX_REQUEST_BYTES = 10L << 20;
  private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofMillis(100);

  /// The compactor samples the revision ten times per period, and its clock ticks every 100 ms.
  private static final Duration MIN_COMPACTION_PERIOD = Duration.ofSeconds(1);

  private final KvorumServerBuilder settings;
  private final Path dataDir;

  ConfigResolver(KvorumServerBuilder settings) {
    this.settings = settings;
    this.dataDir = settings.dataDir.orElseGet(() -> Path.of(settings.name + ".etcd"));
  }

  /// Resolves the settings.
  ///
  /// @param assignPort replaces port 0 in a listen URL
  /// @throws ConfigException if settings conflict
  MemberConfig resolve(UnaryOperator<ListenUrl> assignPort) {
    Listeners listeners = listeners(assignPort);
    MemberConfig.TlsSettings tlsSettings = tlsSettings(listeners);
    return new MemberConfig(
        identity(listeners, tlsSettings.clients()),
        listeners,
        tlsSettings,
        consensus(),
        storage(),
        requests(),
        observability(),
        corruptionChecks(),
        settings.featureGates,
        settings.etcdVersion);
  }

  /// Computes the maximum direct memory that the resolved configuration can use. Has no side
  /// effects.
  long directMemoryBytes() {
    return requests(settings.watchProgressNotifyInterval).directMemoryBytes();
  }

  private Listeners listeners(UnaryOperator<ListenUrl> assignPort) {
    Listeners listeners =
        new Listeners(
            settings.listenPeerUrls.stream().map(assignPort).toList(),
            settings.listenClientUrls.stream().map(assignPort).toList(),
            settings.listenClientHttpUrls.stream().map(assignPort).toList(),
            settings.listenMetricsUrls.stream().map(assignPort).toList(),
            settings.socketReusePort,
            new MemberConfig.KeepAlive(
                settings.grpcKeepAliveMinTime,
                settings.grpcKeepAliveInterval,
                settings.grpcKeepAliveTimeout),
            new MemberConfig.HttpAccess(
                settings.corsOrigins,
                settings.hostWhitelist,
                settings.advertiseClientUrls.orElse(settings.listenClientUrls).stream()
                    .map(ListenUrl::host)
                    .toList(),
                settings.grpcGateway,
                settings.grpcGateway && settings.console),
            settings.maxConnections);
    for (ListenUrl url : listeners.httpUrls()) {
      check(
          !listeners.clientUrls().contains(url),
          "same URL in --listen-client-urls and --listen-client-http-urls: %s",
          url);
    }
    return listeners;
  }

  private MemberConfig.TlsSettings tlsSettings(Listeners listeners) {
    List<ListenUrl> clientUrls =
        Stream.concat(listeners.clientUrls().stream(), listeners.httpUrls().stream()).toList();
    checkSchemes(settings.clientTls, clientUrls, false);
    check(
        settings.clientTls.hasCertificate() || !listeners.hasClientTls(),
        "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
    checkSchemes(settings.peerTls, listeners.peerUrls(), true);
    check(
        settings.tlsVersions.contains("TLSv1.2") || settings.cipherSuites.isEmpty(),
        "cipher suites cannot be configured when only TLS1.3 is enabled");
    var protocols =
        new TlsConfig.Protocols(
            settings.tlsVersions, CipherSuites.filterSupported(settings.cipherSuites));
    Path fixtures = dataDir.resolve("fixtures");
    return new MemberConfig.TlsSettings(
        settings
            .clientTls
            .withSanVerification(false)
            .resolve(fixtures.resolve("client"), clientUrls, protocols),
        settings.peerTls.resolve(fixtures.resolve("peer"), listeners.peerUrls(), protocols));
  }

  /// Rejects TLS listeners without a certificate, and warns about plaintext listeners that ignore
  /// the TLS options.
  private static void checkSchemes(TlsOptions tls, List<ListenUrl> urls, boolean isPeer) {
    String listenerKind = isPeer ? "peer" : "client";
    String flagPrefix = isPeer ? "--peer-" : "--";
    String scheme = isPeer ? "HTTP" : "http or unix";
    for (ListenUrl url : urls) {
      if (url.scheme().usesTls()) {
        check(
            tls.hasCertificate(),
            "TLS key/cert (%1$scert-file, %1$skey-file) must be provided for %2$s url %3$s with"
                + " HTTPS scheme",
            flagPrefix,
            listenerKind,
            url);
        continue;
      }
      if (tls.hasCertificate()) {
        log.atWarn()
            .addKeyValue(listenerKind + "-url", url)
            .log(
                "scheme is {} while key and cert files are present; ignoring key and cert files",
                scheme);
      }
      if (tls.clientCertAuth()) {
        log.atWarn()
            .addKeyValue(listenerKind + "-url", url)
            .log(
                "scheme is {} while {}client-cert-auth is enabled; ignoring client cert auth for"
                    + " this URL",
                scheme,
                flagPrefix);
      }
    }
  }

  private MemberConfig.Identity identity(Listeners listeners, TlsConfig clientTls) {
    List<ListenUrl> peerUrls = sorted(settings.advertisePeerUrls.orElse(listeners.peerUrls()));
    List<ListenUrl> clientUrls =
        sorted(settings.advertiseClientUrls.orElse(listeners.clientUrls()));
    Discovery discovery = settings.discovery.apply(clientTls);
    return new MemberConfig.Identity(
        settings.name,
        dataDir,
        settings.walDir.orElse(dataDir.resolve("member").resolve("wal")),
        new MemberConfig.AdvertisedUrls(peerUrls, clientUrls),
        initialCluster(discovery, peerUrls),
        discovery,
        settings.forceNewCluster
            ? MemberConfig.BootstrapMode.FORCE_NEW_CLUSTER
            : MemberConfig.BootstrapMode.NORMAL,
        settings.autoReplace
            ? Optional.of(settings.joinOptions.resolveForJoin(clientTls))
            : Optional.empty());
  }

  /// Returns the members that are known before discovery has run.
  private InitialCluster initialCluster(Discovery discovery, List<ListenUrl> peerUrls) {
    NavigableMap<String, List<ListenUrl>> members = new TreeMap<>();
    String token = settings.initialClusterToken;
    if (discovery instanceof Discovery.Registry registry) {
      members.put(settings.name, peerUrls);
      token = registry.token();
    } else if (discovery instanceof Discovery.None) {
      settings.initialCluster.forEach((name, urls) -> members.put(name, sorted(urls)));
      if (members.isEmpty()) {
        members.put(settings.name, peerUrls);
      }
    }
    return new InitialCluster(
        members,
        settings.existingCluster ? InitialCluster.State.EXISTING : InitialCluster.State.NEW,
        token);
  }

  private static List<ListenUrl> sorted(List<ListenUrl> urls) {
    return urls.stream().sorted().toList();
  }

  private MemberConfig.Consensus consensus() {
    long heartbeatMillis = settings.heartbeatInterval.toMillis();
    long electionMillis = settings.electionTimeout.toMillis();
    check(
        heartbeatMillis <= electionMillis / 5,
        "--election-timeout[%dms] should be at least as 5 times as --heartbeat-interval[%dms]",
        electionMillis,
        heartbeatMillis);
    return new MemberConfig.Consensus(
        settings.heartbeatInterval,
        settings.electionTimeout,
        settings.preVote,
        settings.maxLearners,
        settings.strictReconfigCheck ? ReconfigurationChecks.STRICT : ReconfigurationChecks.OFF);
  }

  private MemberConfig.Storage storage() {
    return new MemberConfig.Storage(
        quota(),
        new MemberConfig.QuotaRecovery(
            settings.autoDisarmNoSpace,
            settings.compactNearQuota && settings.quotaBackendBytes > 0),
        settings.reserveDiskSpace,
        settings.autoRepair && !settings.forceNewCluster, // a restart would force it again
        settings.snapshotCount,
        settings.snapshotCatchUpEntries,
        settings.unsafeNoFsync ? MemberConfig.Durability.NO_FSYNC : MemberConfig.Durability.FSYNC,
        compaction(),
        settings.storageMemoryBytes,
        settings.backups.map(
            b -> new MemberConfig.Backups(b.directory(), b.interval(), b.retainCount())));
  }

  private OptionalLong quota() {
    long bytes = settings.quotaBackendBytes;
    if (bytes < 0) {
      log.atInfo().addKeyValue("quota-size-bytes", bytes).log("disabled backend quota");
      return OptionalLong.empty();
    }
    if (bytes > RECOMMENDED_MAX_QUOTA_BYTES) {
      log.atWarn()
          .addKeyValue("quota-size-bytes", bytes)
          .addKeyValue("quota-maximum-size-bytes", RECOMMENDED_MAX_QUOTA_BYTES)
          .log("quota exceeds the maximum value");
    }
    return OptionalLong.of(bytes);
  }

  private AutoCompaction compaction() {
    if (settings.autoCompaction instanceof AutoCompaction.Periodic(Duration retention)
        && retention.compareTo(MIN_COMPACTION_PERIOD) < 0) {
      log.atWarn()
          .addKeyValue("minimum", MIN_COMPACTION_PERIOD)
          .log("set auto compaction retention to minimum period");
      return new AutoCompaction.Periodic(MIN_COMPACTION_PERIOD);
    }
    return settings.autoCompaction;
  }

  /// Returns `--max-request-bytes`, lowered to what the heap supports.
  private int effectiveRequestBytes() {
    long supported = RequestSizes.maxRequestBytes(Runtime.getRuntime().maxMemory());
    return (int) Math.min(settings.maxRequestBytes, supported);
  }

  private MemberConfig.Requests requests() {
    if (!HeapLimits.forCurrentJvm().isSupported()) {
      log.warn("the heap is smaller than 128 MiB, so concurrent large requests can exhaust it");
    }
    if (effectiveRequestBytes() < settings.maxRequestBytes) {
      log.atWarn()
          .addKeyValue("max-request-bytes", settings.maxRequestBytes)
          .addKeyValue("effective-request-bytes", effectiveRequestBytes())
          .log(
              "lowered the request limit to an eighth of the heap, or at most 512 MiB; to accept"
                  + " larger requests, raise -Xmx (in KVORUM_JAVA_OPTS for the kvorum program)");
    }
    if (settings.maxRequestBytes > RECOMMENDED_MAX_REQUEST_BYTES) {
      log.atWarn()
          .addKeyValue("max-request-bytes", settings.maxRequestBytes)
          .addKeyValue("recommended-request-bytes", RECOMMENDED_MAX_REQUEST_BYTES)
          .log("exceeded recommended request limit");
    }
    if (directMemoryBytes() > settings.memory.maxDirectBytes()) {
      log.atWarn()
          .addKeyValue("required-bytes", directMemoryBytes())
          .addKeyValue("limit-bytes", settings.memory.maxDirectBytes())
          .log(
              "memory budgets exceed the JVM's direct memory limit; raise -XX:MaxDirectMemorySize");
    }
    return requests(progressInterval());
  }

  private MemberConfig.Requests requests(Duration progressInterval) {
    return new MemberConfig.Requests(
        settings.maxTxnOps,
        settings.maxKeyBytes,
        new RequestSizes(effectiveRequestBytes()),
        settings.maxConcurrentStreams,
        progressInterval,
        new MemberConfig.AuthConfig(
            settings.tokens, settings.bcryptCost, settings.clientTls.clientCertAuth()),
        settings.readMemoryBytes,
        settings.networkMemoryBytes);
  }

  private Duration progressInterval() {
    if (settings.watchProgressNotifyInterval.compareTo(MIN_PROGRESS_INTERVAL) >= 0) {
      return settings.watchProgressNotifyInterval;
    }
    log.atWarn()
        .addKeyValue("minimum", MIN_PROGRESS_INTERVAL)
        .log("set watch progress notify interval to minimum interval");
    return MIN_PROGRESS_INTERVAL;
  }

  private MemberConfig.Observability observability() {
    return new MemberConfig.Observability(
        settings.extensiveMetrics
            ? MemberConfig.MetricsDetail.EXTENSIVE
            : MemberConfig.MetricsDetail.BASIC,
        settings.warningUnaryRequestDuration,
        settings.warningApplyDuration,
        settings.tracing.map(
            t ->
                new MemberConfig.TraceCollector(
                    t.address(), t.serviceName(), t.instanceId(), t.samplesPerMillion())),
        settings.auditLog);
  }

  private CorruptionCheckConfig corruptionChecks() {
    return new CorruptionCheckConfig(
        settings.featureGates.isEnabled("InitialCorruptCheck")
            ? CorruptionCheckConfig.InitialCheck.ENABLED
            : CorruptionCheckConfig.InitialCheck.DISABLED,
        settings.corruptCheckTime,
        settings.featureGates.isEnabled("CompactHashCheck")
            ? settings.compactHashCheckTime
            : Duration.ZERO,
        settings.divergenceCheckInterval,
        settings.scrubInterval);
  }
}
