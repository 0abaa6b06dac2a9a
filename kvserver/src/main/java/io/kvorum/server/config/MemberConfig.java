package io.kvorum.server.config;

import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.ReconfigurationChecks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The validated, immutable configuration of a member.
///
/// @param reportedVersion the etcd version reported to clients, e.g. `3.7.0`
public record MemberConfig(
    Identity identity,
    Listeners listeners,
    TlsSettings tls,
    Consensus consensus,
    Storage storage,
    Requests requests,
    Observability observability,
    CorruptionCheckConfig checks,
    FeatureGates gates,
    String reportedVersion) {
  /// Returns the reported version with the patch number zeroed, e.g. `3.7.0` for `3.7.4`.
  public String reportedMinorVersion() {
    return reportedVersion.substring(0, reportedVersion.lastIndexOf('.')) + ".0";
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
      BootstrapMode mode,
      Optional<Discovery.ClientConfig> autoReplace) {

    /// Returns a copy with the discovered cluster.
    public Identity withCluster(InitialCluster discovered) {
      return new Identity(
          name,
          dataDirectory,
          logDirectory,
          advertisedUrls,
          discovered,
          discovery,
          mode,
          autoReplace);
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

  /// How an existing data directory is handled at startup.
  public enum BootstrapMode {
    NORMAL,
    /// Removes all other members from the stored membership.
    FORCE_NEW_CLUSTER
  }

  /// Listen URLs and connection settings.
  public record Listeners(
      List<ListenUrl> peerUrls,
      List<ListenUrl> clientUrls,
      List<ListenUrl> httpUrls,
      List<ListenUrl> metricsUrls,
      boolean reusePort,
      KeepAlive keepAlive,
      HttpAccess http,
      OptionalInt maxConnections) {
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

  /// Keepalive pings on client connections. Server pings are disabled if `interval` or `timeout` is
  /// zero.
  public record KeepAlive(Duration minClientInterval, Duration interval, Duration timeout) {}

  /// The origins and host names allowed on the HTTP endpoints; `*` allows all.
  ///
  /// @param advertisedHosts the hosts of the advertised client URLs
  /// @param isGatewayEnabled whether the JSON gateway is enabled
  /// @param isConsoleEnabled whether the web console is served; requires the gateway
  public record HttpAccess(
      List<String> corsOrigins,
      List<String> hostWhitelist,
      List<String> advertisedHosts,
      boolean isGatewayEnabled,
      boolean isConsoleEnabled) {
    public HttpAccess {
      corsOrigins = List.copyOf(corsOrigins);
      hostWhitelist = List.copyOf(hostWhitelist);
      advertisedHosts = List.copyOf(advertisedHosts);
    }
  }

  /// Election timing and membership change settings. One heartbeat interval is one Raft tick.
  public record Consensus(
      Duration heartbeatInterval,
      Duration electionTimeout,
      boolean preVote,
      int maxLearners,
      ReconfigurationChecks reconfigurationChecks) {

    /// Returns the request timeout: 5 s plus twice the election timeout.
    public Duration requestTimeout() {
      return Duration.ofSeconds(5).plus(electionTimeout).plus(electionTimeout);
    }
  }

  /// Storage settings. An empty `quotaBytes` disables the quota, and an empty `backups` disables
  /// automatic backups.
  public record Storage(
      OptionalLong quotaBytes,
      QuotaRecovery quotaRecovery,
      boolean reservesDiskSpace,
      boolean autoRepair,
      long snapshotEntries,
      long catchUpEntries,
      Durability durability,
      AutoCompaction compaction,
      long engineMemoryBytes,
      Optional<Backups> backups) {}

  /// Automatic backup settings.
  ///
  /// @param retainCount the number of backups to retain
  public record Backups(Path directory, Duration interval, int retainCount) {}

  /// What the member does about a full store (decision 56).
  ///
  /// @param compactNearQuota never true without a quota
  public record QuotaRecovery(boolean autoDisarm, boolean compactNearQuota) {}

  /// Whether writes are fsynced.
  public enum Durability {
    FSYNC,
    /// `--unsafe-no-fsync`, for testing. Acknowledged writes are lost if the machine crashes.
    NO_FSYNC
  }

  /// The auto-compaction mode.
  public sealed interface AutoCompaction {
    record Off() implements AutoCompaction {}

    /// Retains history for the `retention` period.
    record Periodic(Duration retention) implements AutoCompaction {}

    /// Retains the last `revisions` revisions.
    record Revisions(long revisions) implements AutoCompaction {}
  }

  /// Request limits.
  ///
  /// @param readMemoryBytes the budget for large responses, held until they are sent
  /// @param networkMemoryBytes the budget for all other memory held on behalf of clients
  public record Requests(
      int maxTxnOperations,
      int maxKeyBytes,
      RequestSizes sizes,
      long maxConcurrentStreams,
      Duration watchProgressInterval,
      AuthConfig auth,
      long readMemoryBytes,
      long networkMemoryBytes) {

    /// Well above what peer connection buffers need.
    private static final long PEER_RESERVE_BYTES = 32L << 20;

    /// Returns the budget for requests, watchers and small responses (decision 38). All of it can
    /// be on the heap, so it is capped at a quarter of the heap size, but it is always large enough
    /// for the largest request, which is charged up to three times while it is decoded and must
    /// stay within three quarters of the budget.
    public long clientMemoryBytes(long heapBytes) {
      long minBytes = Math.max(3L * sizes.maxReceivedBytes(), 9L * sizes.requestBytes() / 2);
      return Math.max(Math.min(networkMemoryBytes, heapBytes / 4), minBytes);
    }

    /// Returns the process-wide limit for network buffers. The budgets keep client usage well below
    /// it, with headroom for fragmentation, so the peer reserve is always available.
    public long directMemoryBytes() {
      long clientBytes = readMemoryBytes + watchMemoryBytes() + clientMemoryBytes(Long.MAX_VALUE);
      return Math.addExact(clientBytes, clientBytes / 2 + PEER_RESERVE_BYTES);
    }

    /// Returns the budget for large watch responses (decision 35).
    public long watchMemoryBytes() {
      return Math.ceilDiv(networkMemoryBytes, 4);
    }
  }

  /// Corruption check settings (spec/operations.md §5.9).
  ///
  /// @param interval how often the leader runs a full check; zero disables it
  /// @param compactionInterval how often the leader compares compaction hashes; zero disables it
  /// @param divergenceInterval how often this member compares state hashes; zero disables it
  /// @param scrubInterval how often this member verifies its stored data; zero disables it
  public record CorruptionCheckConfig(
      InitialCheck initialCheck,
      Duration interval,
      Duration compactionInterval,
      Duration divergenceInterval,
      Duration scrubInterval) {
    /// Whether a restarting member compares its data with its peers before serving clients.
    public enum InitialCheck {
      ENABLED,
      DISABLED
    }
  }

  /// Authentication settings.
  ///
  /// @param clientCertAuth whether a client certificate's CN is used as the user name
  public record AuthConfig(TokenKind tokens, int bcryptCost, boolean clientCertAuth) {}

  /// The type of auth token issued to clients (`--auth-token`).
  public sealed interface TokenKind {
    /// An opaque token known to all members. Each use refreshes its TTL.
    record Simple(Duration timeToLive) implements TokenKind {}

    /// A JSON Web Token. Without a private key, the member can verify tokens but not issue them.
    ///
    /// @param algorithm the signing algorithm, for example `RS256`
    record Jwt(
        String algorithm, Optional<Path> publicKey, Optional<Path> privateKey, Duration timeToLive)
        implements TokenKind {}
  }

  /// Logging, metrics and tracing settings.
  ///
  /// @param traces the trace collector, if tracing is enabled
  /// @param auditLog the file of the audit log, if it is enabled
  public record Observability(
      MetricsDetail metrics,
      Duration slowRequestThreshold,
      Duration slowApplyThreshold,
      Optional<TraceCollector> traces,
      Optional<Path> auditLog) {}

  /// The OpenTelemetry collector that traces are exported to (`--enable-distributed-tracing`).
  ///
  /// @param address the collector's host and port
  /// @param serviceName identifies the cluster in traces
  /// @param instanceId identifies this member in traces; can be empty
  /// @param samplesPerMillion the sampling rate for calls that are not traced by the client
  public record TraceCollector(
      String address, String serviceName, String instanceId, int samplesPerMillion) {}

  public enum MetricsDetail {
    BASIC,
    /// Adds a latency histogram for every gRPC method.
    EXTENSIVE
  }

  /// Feature gate states by name. All of etcd's gates are accepted, although some have no effect.
  public record FeatureGates(NavigableMap<String, Boolean> states) {
    private static final String ALL_ALPHA = "AllAlpha";
    private static final String ALL_BETA = "AllBeta";

    /// Gates that are disabled by default.
    private static final List<String> ALPHA =
        List.of(
            "StopGRPCServiceOnDefrag",
            "InitialCorruptCheck",
            "CompactHashCheck",
            "LeaseCheckpoint",
            "LeaseCheckpointPersist",
            "SetMemberLocalAddr",
            "PriorityRequest");

    /// Gates that are enabled by default.
    private static final List<String> BETA =
        List.of("TxnModeWriteWithSharedBuffer", "FastLeaseKeepAlive");

    public FeatureGates {
      states = Collections.unmodifiableNavigableMap(new TreeMap<>(states));
    }

    public boolean isEnabled(String name) {
      return Boolean.TRUE.equals(states.get(name));
    }

    /// Returns the gate's maturity stage as etcd reports it: `ALPHA` or `BETA`.
    public static String stage(String name) {
      return BETA.contains(name) || name.equals(ALL_BETA) ? "BETA" : "ALPHA";
    }

    public static FeatureGates defaults() {
      NavigableMap<String, Boolean> states = new TreeMap<>();
      ALPHA.forEach(name -> states.put(name, false));
      BETA.forEach(name -> states.put(name, true));
      states.put(ALL_ALPHA, false);
      states.put(ALL_BETA, false);
      return new FeatureGates(states);
    }

    /// Returns a copy with the given overrides. `AllAlpha` and `AllBeta` set all gates of that
    /// stage that are not explicitly overridden.
    public FeatureGates with(Map<String, Boolean> overrides) {
      NavigableMap<String, Boolean> merged = new TreeMap<>();
      states.forEach(
          (name, current) -> {
            String group = stage(name).equals("BETA") ? ALL_BETA : ALL_ALPHA;
            merged.put(name, overrides.getOrDefault(name, overrides.getOrDefault(group, current)));
          });
      return new FeatureGates(merged);
    }
  }
}
