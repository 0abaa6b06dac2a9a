package io.kvorum.server.config;

import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.GeneralSettings.MAX_REQUEST_BYTES;
import static io.kvorum.server.config.GeneralSettings.QUOTA_BACKEND_BYTES;
import static io.kvorum.server.config.KvorumSettings.AUTO_REPAIR;
import static io.kvorum.server.config.KvorumSettings.ETCD_VERSION;
import static io.kvorum.server.config.KvorumSettings.NETWORK_MEMORY_BYTES;
import static io.kvorum.server.config.KvorumSettings.READ_MEMORY_BYTES;
import static io.kvorum.server.config.MaintenanceSettings.FORCE_NEW_CLUSTER;
import static java.util.Objects.requireNonNull;

import io.kvorum.mvcc.StoreOptions;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.UndoWindowTrimmer;
import io.kvorum.replica.integrity.CheckIntervals;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.maintenance.CompactionPolicy;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The validated, immutable configuration of a member: the value of each of the [Settings], and the
/// values that several of them determine together.
///
/// @param values the value of each setting, by name
public record MemberConfig(
    Map<String, Object> values,
    Identity identity,
    Listeners listeners,
    TlsSettings tls,
    TokenKind tokens,
    AutoCompaction compaction) {
  /// Well above what peer connection buffers need.
  private static final long PEER_RESERVE_BYTES = 32L << 20;

  /// Validates the settings, and logs warnings about them.
  ///
  /// @param assignPort replaces port 0 in a listen URL
  /// @throws ConfigException if a setting is out of range, or settings conflict
  public static MemberConfig of(SettingValues settings, UnaryOperator<ListenUrl> assignPort) {
    return new ConfigResolver(settings).resolve(assignPort);
  }

  /// Returns the value of a setting.
  @SuppressWarnings("unchecked") // the setting's own type has parsed the value
  public <T> T get(Setting<T> setting) {
    return (T) requireNonNull(values.get(setting.name()));
  }

  /// Returns the request timeout: 5 s plus twice the election timeout.
  public Duration requestTimeout() {
    return Duration.ofSeconds(5).plus(get(ELECTION_TIMEOUT).multipliedBy(2));
  }

  /// Returns the shortest TTL of a lease: one and a half election timeouts, rounded up.
  public long minLeaseTtlSeconds() {
    return (3 * get(ELECTION_TIMEOUT).toMillis() + 1999) / 2000;
  }

  /// Returns the storage quota, unless it is disabled.
  public OptionalLong quotaBytes() {
    return get(QUOTA_BACKEND_BYTES) < 0
        ? OptionalLong.empty()
        : OptionalLong.of(get(QUOTA_BACKEND_BYTES));
  }

  /// `--force-new-cluster` turns repair off, because the restart would force a new cluster again.
  public boolean isAutoRepairEnabled() {
    return get(AUTO_REPAIR) && !get(FORCE_NEW_CLUSTER);
  }

  /// Without a quota, the default quota stands in for it.
  ///
  /// @param reservedBytes the disk space to leave to features, given the size of the store
  public UndoWindowTrimmer.Limits undoWindow(LongUnaryOperator reservedBytes) {
    long quotaBytes = quotaBytes().orElse(StorageQuota.DEFAULT_BYTES);
    long maxBytes = get(KvorumSettings.UNDO_WINDOW_BYTES);
    return new UndoWindowTrimmer.Limits(
        get(KvorumSettings.UNDO_WINDOW),
        maxBytes < 0 ? quotaBytes : maxBytes,
        quotaBytes,
        reservedBytes);
  }

  public CheckIntervals checkIntervals() {
    return CheckIntervals.of(
        get(KvorumSettings.DIVERGENCE_CHECK_INTERVAL),
        get(KvorumSettings.SCRUB_INTERVAL),
        get(MaintenanceSettings.CORRUPT_CHECK_TIME),
        get(GeneralSettings.FEATURE_GATES).isEnabled("CompactHashCheck")
            ? get(MaintenanceSettings.COMPACT_HASH_CHECK_TIME)
            : Duration.ZERO);
  }

  public LogOptions.SyncMode syncMode() {
    return get(MaintenanceSettings.UNSAFE_NO_FSYNC)
        ? LogOptions.SyncMode.NEVER
        : LogOptions.SyncMode.ALWAYS;
  }

  public StoreOptions storeOptions() {
    StoreOptions defaults = StoreOptions.defaults();
    StoreOptions options =
        defaults
            .withRecordCacheBytes(
                HeapLimits.forCurrentJvm().scaleCacheSize(defaults.recordCacheBytes()))
            .withNativeBudgetBytes(get(KvorumSettings.STORAGE_MEMORY_BYTES));
    return undoWindow(storeBytes -> 0).isEnabled() ? options.withUndoWindow() : options;
  }

  /// Returns the schedule of auto-compactions from now on, unless they are off.
  public Optional<CompactionPolicy> compactionPolicy(long nowNanos) {
    return switch (compaction) {
      case AutoCompaction.Off() -> Optional.empty();
      case AutoCompaction.Periodic(var retention) ->
          Optional.of(new CompactionPolicy.Periodic(retention, nowNanos));
      case AutoCompaction.Revisions(var revisions) ->
          Optional.of(new CompactionPolicy.RevisionBased(revisions, nowNanos));
    };
  }

  /// Returns the limits that follow from `--max-request-bytes`, lowered to what the heap supports.
  public RequestSizes requestSizes() {
    return requestSizes(get(MAX_REQUEST_BYTES));
  }

  private static RequestSizes requestSizes(int maxRequestBytes) {
    long supported = RequestSizes.maxRequestBytes(Runtime.getRuntime().maxMemory());
    return new RequestSizes((int) Math.min(maxRequestBytes, supported));
  }

  /// Returns the budget for requests, watchers and small responses (decision 13). All of it can be
  /// on the heap, so it is capped at a quarter of the heap size, but it is always large enough for
  /// the largest request, which is charged up to three times while it is decoded and must stay
  /// within three quarters of the budget.
  public long clientMemoryBytes(long heapBytes) {
    return clientMemoryBytes(Math.min(get(NETWORK_MEMORY_BYTES), heapBytes / 4), requestSizes());
  }

  private static long clientMemoryBytes(long budgetBytes, RequestSizes sizes) {
    return Math.max(
        budgetBytes, Math.max(3L * sizes.maxReceivedBytes(), 9L * sizes.requestBytes() / 2));
  }

  /// Returns the process-wide limit for network buffers. The budgets keep client usage well below
  /// it, with headroom for fragmentation, so the peer reserve is always available.
  public static long directMemoryBytes(SettingValues settings) {
    long networkBytes = settings.get(NETWORK_MEMORY_BYTES);
    long clientBytes =
        settings.get(READ_MEMORY_BYTES)
            + eventShareBytes(networkBytes)
            + clientMemoryBytes(networkBytes, requestSizes(settings.get(MAX_REQUEST_BYTES)));
    return Math.addExact(clientBytes, clientBytes / 2 + PEER_RESERVE_BYTES);
  }

  /// What the network budget adds to the read budget, because events are responses too.
  private static long eventShareBytes(long networkBytes) {
    return Math.ceilDiv(networkBytes, 4);
  }

  /// Returns the budget for large responses and events (decision 13). All of it can be on the heap,
  /// so it is capped at 5/16 of the heap size.
  public long responseMemoryBytes(long heapBytes) {
    return Math.min(
        get(READ_MEMORY_BYTES) + eventShareBytes(get(NETWORK_MEMORY_BYTES)), heapBytes / 16 * 5);
  }

  /// Returns the reported version with the patch number zeroed, e.g. `3.7.0` for `3.7.4`.
  public String reportedMinorVersion() {
    return get(ETCD_VERSION).substring(0, get(ETCD_VERSION).lastIndexOf('.')) + ".0";
  }

  /// The member's identity and bootstrap configuration. `cluster` and `advertisedUrls` apply only
  /// to a new data directory, which is also the only case in which [InitialCluster#verifyBootstrap]
  /// must be called.
  ///
  /// With discovery, `cluster` is initially incomplete: it has no members for [Dns][Discovery.Dns]
  /// and [Join][Discovery.Join], and only this member for [Registry][Discovery.Registry].
  ///
  /// @param autoReplace how the member asks its cluster to replace it, if `--auto-replace` is on.
  ///   Without endpoints, it uses the client URLs that its peers advertise
  public record Identity(
      String name,
      Path dataDirectory,
      Path logDirectory,
      AdvertisedUrls advertisedUrls,
      InitialCluster cluster,
      Discovery discovery,
      Optional<Discovery.ClientConfig> autoReplace) {

    /// Returns a copy with the discovered cluster.
    public Identity withCluster(InitialCluster discovered) {
      return new Identity(
          name, dataDirectory, logDirectory, advertisedUrls, discovered, discovery, autoReplace);
    }
  }

  /// How a new member finds the other members.
  public sealed interface Discovery {
    /// No discovery: `--initial-cluster` lists the members.
    record None() implements Discovery {}

    /// DNS SRV discovery. `suffix` is appended to the service names.
    record Dns(String domain, String suffix) implements Discovery {}

    /// Members register with a discovery service under a shared token.
    record Registry(String token, ClientConfig service) implements Discovery {}

    /// The member adds itself to a running cluster.
    record Join(ClientConfig cluster) implements Discovery {}

    /// Client settings for connecting to a running cluster.
    ///
    /// @param caFile a PEM CA bundle; if empty, the JDK's trust store is used
    /// @param clientCertificate the client certificate
    /// @param insecureSkipVerify whether to skip server certificate verification
    /// @param credentials the credentials; if empty, the client certificate can identify the user
    record ClientConfig(
        List<String> endpoints,
        Duration requestTimeout,
        Optional<Path> caFile,
        Optional<TlsConfig.KeyPair> clientCertificate,
        boolean insecureSkipVerify,
        Optional<UserCredentials> credentials) {
      public ClientConfig {
        endpoints = List.copyOf(endpoints);
      }

      /// Returns a copy that connects to `others`.
      public ClientConfig withEndpoints(List<String> others) {
        return new ClientConfig(
            others, requestTimeout, caFile, clientCertificate, insecureSkipVerify, credentials);
      }
    }

    /// Credentials for a running cluster.
    sealed interface UserCredentials {
      /// A username and password.
      record WithPassword(String name, String password) implements UserCredentials {
        @Override
        public String toString() {
          return name; // keeps the password out of logs
        }
      }

      /// A previously issued token, such as a JWT.
      record WithToken(String token) implements UserCredentials {
        @Override
        public String toString() {
          return "<token>";
        }
      }
    }
  }

  /// The URLs advertised to peers and clients.
  public record AdvertisedUrls(List<ListenUrl> peerUrls, List<ListenUrl> clientUrls) {
    public AdvertisedUrls {
      peerUrls = List.copyOf(peerUrls);
      clientUrls = List.copyOf(clientUrls);
    }
  }

  /// The URLs that the member listens on, with port 0 resolved.
  public record Listeners(
      List<ListenUrl> peerUrls,
      List<ListenUrl> clientUrls,
      List<ListenUrl> httpUrls,
      List<ListenUrl> metricsUrls) {
    public Listeners {
      peerUrls = List.copyOf(peerUrls);
      clientUrls = List.copyOf(clientUrls);
      httpUrls = List.copyOf(httpUrls);
      metricsUrls = List.copyOf(metricsUrls);
    }

    /// Returns whether any client-facing URL uses TLS.
    public boolean hasClientTls() {
      return Stream.of(clientUrls, httpUrls, metricsUrls)
          .flatMap(List::stream)
          .anyMatch(url -> url.scheme().usesTls());
    }

    /// A URL and the traffic it serves, as named in etcd's log message.
    public record ServedUrl(ListenUrl url, String traffic) {}

    /// Returns all URLs that serve the client API or the HTTP endpoints.
    public List<ServedUrl> servedUrls() {
      List<ServedUrl> servedUrls = new ArrayList<>();
      String clientTraffic = httpUrls.isEmpty() ? "grpc+http" : "grpc";
      clientUrls.forEach(url -> servedUrls.add(new ServedUrl(url, clientTraffic)));
      httpUrls.forEach(url -> servedUrls.add(new ServedUrl(url, "http")));
      return List.copyOf(servedUrls);
    }
  }

  /// TLS settings for client and peer connections.
  ///
  /// @param peers applies to both inbound and outbound peer connections
  public record TlsSettings(TlsConfig clients, TlsConfig peers) {}

  /// TLS settings for either the client URLs or the peer URLs.
  ///
  /// @param serverCertificate the server certificate; required to listen on TLS URLs
  /// @param clientCertificate the client certificate for outbound connections
  /// @param selfSigned present if the certificate is auto-generated (`--auto-tls`)
  public record TlsConfig(
      Optional<KeyPair> serverCertificate,
      Optional<KeyPair> clientCertificate,
      Optional<SelfSigned> selfSigned,
      Trust trust,
      Protocols protocols) {

    /// The PEM files of a certificate chain and its private key.
    public record KeyPair(Path certificate, Path key) {}

    /// A self-signed certificate, generated if its files do not exist. It cannot be verified, so
    /// members skip verification of each other's certificates.
    ///
    /// @param hosts the subject alternative names
    public record SelfSigned(int years, List<String> hosts) {
      public SelfSigned {
        hosts = List.copyOf(hosts);
      }
    }

    /// Certificate verification settings.
    ///
    /// @param caFile a PEM CA bundle; if empty, the JDK's trust store is used
    /// @param requireClientCert whether a client certificate is required
    /// @param crlFile a certificate revocation list
    /// @param allowedCommonNames if non-empty, the certificate's CN must be one of these
    /// @param allowedHostnames if non-empty, the certificate must be valid for one of these
    /// @param verifyClientSan whether the remote address must match the client certificate's SANs;
    ///   applies only to peers
    public record Trust(
        Optional<Path> caFile,
        boolean requireClientCert,
        Optional<Path> crlFile,
        List<String> allowedCommonNames,
        List<String> allowedHostnames,
        boolean verifyClientSan) {
      public Trust {
        allowedCommonNames = List.copyOf(allowedCommonNames);
        allowedHostnames = List.copyOf(allowedHostnames);
      }
    }

    /// The enabled protocol versions and cipher suites.
    ///
    /// @param versions the JDK names: `TLSv1.2`, `TLSv1.3`
    /// @param cipherSuites the IANA names of the TLS 1.2 suites; if empty, all secure suites are
    ///   enabled
    public record Protocols(List<String> versions, List<String> cipherSuites) {
      public Protocols {
        versions = List.copyOf(versions);
        cipherSuites = List.copyOf(cipherSuites);
      }
    }

    /// Returns whether a certificate or CA is configured. If not, only the JDK's trust store is
    /// available.
    public boolean isConfigured() {
      return serverCertificate.isPresent() || trust.caFile().isPresent();
    }
  }
}
