package io.kvorum.server.config;

import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.ReconfigurationChecks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// All settings of one member, checked and immutable.
///
/// @param reportedVersion the etcd version that clients are told, e.g. `3.7.0`
public record MemberConfig(
    Identity identity,
    Listeners listeners,
    Encryption encryption,
    Consensus consensus,
    Storage storage,
    Requests requests,
    Observation observation,
    DataChecks checks,
    FeatureGates gates,
    String reportedVersion) {
  /// The first version of the same minor release, e.g. `3.7.0` for `3.7.4`.
  public String reportedMinorVersion() {
    return reportedVersion.substring(0, reportedVersion.lastIndexOf('.')) + ".0";
  }

  /// Who the member is, and which cluster it bootstraps. `cluster` and `advertised` matter only if
  /// the data directory is new: only then must [InitialCluster#refusal] be asked.
  ///
  /// If the member has to discover its cluster, `cluster` is incomplete at first. It has no members
  /// with [Dns][Discovery.Dns] and [Join][Discovery.Join], and only this one with
  /// [Registry][Discovery.Registry].
  public record Identity(
      String name,
      Path dataDirectory,
      Path logDirectory,
      Advertised advertised,
      InitialCluster cluster,
      Discovery discovery,
      BootstrapMode mode) {

    /// The same member with the cluster that it has discovered.
    public Identity in(InitialCluster discovered) {
      return new Identity(
          name, dataDirectory, logDirectory, advertised, discovered, discovery, mode);
    }
  }

  /// How a new member finds the other members.
  public sealed interface Discovery {
    /// It has nothing to discover: `--initial-cluster` lists the members.
    record None() implements Discovery {}

    /// The SRV records of a domain list the members. `suffix` is appended to the service names.
    record Dns(String domain, String suffix) implements Discovery {}

    /// The members register in another cluster, under a common token.
    record Registry(String token, AskedCluster service) implements Discovery {}

    /// The member adds itself to a running cluster.
    record Join(AskedCluster cluster) implements Discovery {}

    /// A running cluster that the member asks as a client.
    ///
    /// @param authorities a PEM file; if there is none, the authorities of the JDK count
    /// @param presented the certificate with which the member identifies itself
    /// @param trustsAnyServer whether the certificates of the cluster are not checked
    /// @param user the user as which the member asks; without one, the certificate may name him
    record AskedCluster(
        List<String> endpoints,
        Duration requestTimeout,
        Optional<Path> authorities,
        Optional<TlsConfig.KeyPair> presented,
        boolean trustsAnyServer,
        Optional<KnownUser> user) {
      public AskedCluster {
        endpoints = List.copyOf(endpoints);
      }
    }

    /// A user of a running cluster, and the secret that proves it.
    sealed interface KnownUser {
      /// Logs in with a password.
      record WithPassword(String name, String password) implements KnownUser {
        @Override
        public String toString() {
          return name; // secrets must not get into log lines
        }
      }

      /// Has a token already, for example a JSON Web Token.
      record WithToken(String token) implements KnownUser {
        @Override
        public String toString() {
          return "the owner of a token";
        }
      }
    }
  }

  /// The URLs that the member tells the other members and clients.
  public record Advertised(List<ListenUrl> peerUrls, List<ListenUrl> clientUrls) {
    public Advertised {
      peerUrls = List.copyOf(peerUrls);
      clientUrls = List.copyOf(clientUrls);
    }
  }

  /// What the member does with an existing data directory.
  public enum BootstrapMode {
    ORDINARY,
    /// It removes all other members from the stored membership.
    FORCE_NEW_CLUSTER
  }

  /// Where the member listens, and how it treats connections.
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

    /// Whether any URL for clients asks for encryption.
    public boolean isEncryptedForClients() {
      return Stream.of(clientUrls, httpUrls, metricsUrls)
          .flatMap(List::stream)
          .anyMatch(url -> url.scheme().isEncrypted());
    }

    /// A URL and what it serves, in the words of etcd's log line.
    public record Served(ListenUrl url, String traffic) {}

    /// All URLs for clients of the API and of the HTTP endpoints.
    public List<Served> served() {
      List<Served> served = new ArrayList<>();
      String onClientUrls = httpUrls.isEmpty() ? "grpc+http" : "grpc";
      clientUrls.forEach(url -> served.add(new Served(url, onClientUrls)));
      httpUrls.forEach(url -> served.add(new Served(url, "http")));
      return List.copyOf(served);
    }
  }

  /// How the connections of encrypted URLs are protected.
  ///
  /// @param members counts for connections in both directions
  public record Encryption(TlsConfig clients, TlsConfig members) {}

  /// The TLS settings of one side: of the URLs for clients, or of those for other members.
  ///
  /// @param presented what this member presents to whoever connects; without it, it cannot listen
  ///   on encrypted URLs
  /// @param presentedWhenDialling what it presents when it connects to others itself
  /// @param selfSigned set if the member makes the certificate itself (`--auto-tls`)
  public record TlsConfig(
      Optional<KeyPair> presented,
      Optional<KeyPair> presentedWhenDialling,
      Optional<SelfSigned> selfSigned,
      Trust trust,
      Protocols protocols) {

    /// The PEM files with a certificate chain and its private key.
    public record KeyPair(Path certificate, Path key) {}

    /// A certificate that the member makes if its files do not exist. Nobody can check it, so
    /// members accept any certificate of each other.
    ///
    /// @param hosts the names and addresses for which it is valid
    public record SelfSigned(int years, List<String> hosts) {
      public SelfSigned {
        hosts = List.copyOf(hosts);
      }
    }

    /// Whose certificates are accepted.
    ///
    /// @param authorities a PEM file; if there is none, the authorities of the JDK count
    /// @param isDemanded whether whoever connects must present a certificate
    /// @param revoked a file with a revocation list
    /// @param commonNames if there are any, a certificate must have one of them
    /// @param hostNames if there are any, a certificate must be valid for one of them
    /// @param checksAddresses whether the addresses of those who connect must be in their
    ///   certificates; this only concerns members
    public record Trust(
        Optional<Path> authorities,
        boolean isDemanded,
        Optional<Path> revoked,
        List<String> commonNames,
        List<String> hostNames,
        boolean checksAddresses) {
      public Trust {
        commonNames = List.copyOf(commonNames);
        hostNames = List.copyOf(hostNames);
      }
    }

    /// What connections may use.
    ///
    /// @param versions in the JDK's form: `TLSv1.2`, `TLSv1.3`
    /// @param cipherSuites the suites for TLS 1.2, by IANA's names; if there are none, all good
    ///   ones
    public record Protocols(List<String> versions, List<String> cipherSuites) {
      public Protocols {
        versions = List.copyOf(versions);
        cipherSuites = List.copyOf(cipherSuites);
      }
    }

    /// Whether there are any files or a generated certificate. Otherwise only the JDK's authorities
    /// are known.
    public boolean isGiven() {
      return presented.isPresent() || trust.authorities().isPresent();
    }
  }

  /// Pings on client connections. The server sends none if `interval` or `timeout` is zero.
  public record KeepAlive(Duration minClientInterval, Duration interval, Duration timeout) {}

  /// The web origins and host names with which browsers may use the HTTP endpoints; `*` allows all.
  ///
  /// @param hasGateway whether the client API is served in JSON, too
  public record HttpAccess(
      List<String> corsOrigins, List<String> hostWhitelist, boolean hasGateway) {
    public HttpAccess {
      corsOrigins = List.copyOf(corsOrigins);
      hostWhitelist = List.copyOf(hostWhitelist);
    }
  }

  /// The timing of elections, and the rules for changes of the membership. One heartbeat interval
  /// is one tick of Raft.
  public record Consensus(
      Duration heartbeatInterval,
      Duration electionTimeout,
      boolean preVote,
      int maxLearners,
      ReconfigurationChecks reconfigurationChecks) {

    /// The longest time that a request may take: 5 s and two election timeouts.
    public Duration requestTimeout() {
      return Duration.ofSeconds(5).plus(electionTimeout).plus(electionTimeout);
    }
  }

  /// How the member stores its data. If `quotaBytes` is empty, there is no quota. If `backups` is
  /// empty, the member writes none by itself.
  public record Storage(
      OptionalLong quotaBytes,
      long snapshotEntries,
      long catchUpEntries,
      Durability durability,
      AutoCompaction compaction,
      long engineMemoryBytes,
      Optional<Backups> backups) {}

  /// The backups that the member writes by itself.
  ///
  /// @param kept how many there may be before the oldest is deleted
  public record Backups(Path directory, Duration interval, int kept) {}

  /// Whether files are synced.
  public enum Durability {
    FSYNC,
    /// `--unsafe-no-fsync`, for tests. If the machine crashes, acknowledged writes are lost.
    NO_FSYNC
  }

  /// When the member compacts history by itself.
  public sealed interface AutoCompaction {
    record Off() implements AutoCompaction {}

    /// Keep the history of the last `retention`.
    record Periodic(Duration retention) implements AutoCompaction {}

    /// Keep the last `revisions` revisions.
    record Revisions(long revisions) implements AutoCompaction {}
  }

  /// Limits for requests.
  ///
  /// @param readMemoryBytes memory for large answers, from when they are built until they are sent
  /// @param networkMemoryBytes memory for everything else that clients hold
  public record Requests(
      int maxTxnOperations,
      RequestSizes sizes,
      long maxConcurrentStreams,
      Duration watchProgressInterval,
      Logins logins,
      long readMemoryBytes,
      long networkMemoryBytes) {

    /// The buffers of the connections between members take far less than this.
    private static final long PEER_RESERVE_BYTES = 32L << 20;

    /// The budget for requests, watchers and small responses (decision 38). It may all be heap, so
    /// it takes at most a quarter of that, but it always has room for the largest request.
    public long clientMemoryBytes(long heapBytes) {
      return Math.max(Math.min(networkMemoryBytes, heapBytes / 4), 3L * sizes.readBytes());
    }

    /// The limit for all network buffers of the process. The budgets keep clients well below it,
    /// with a margin for fragmentation, so the reserve is always left for the other members.
    public long directMemoryBytes() {
      long clientBytes = readMemoryBytes + watchMemoryBytes() + clientMemoryBytes(Long.MAX_VALUE);
      return Math.addExact(clientBytes, clientBytes / 2 + PEER_RESERVE_BYTES);
    }

    /// The memory that large watch responses may hold (decision 35).
    public long watchMemoryBytes() {
      return Math.ceilDiv(networkMemoryBytes, 4);
    }
  }

  /// How the member compares its data with the other members' (spec/operations.md §5.9).
  ///
  /// @param interval time between the leader's checks of all data; zero means never
  /// @param compactionInterval time between its checks of the hashes at compactions; zero means
  ///   never
  public record DataChecks(AtStart atStart, Duration interval, Duration compactionInterval) {
    /// Whether a member that has run before compares its data with the others' before it serves
    /// clients.
    public enum AtStart {
      COMPARED,
      TRUSTED
    }
  }

  /// How the member finds out who its clients are.
  ///
  /// @param acceptsCertificates whether the common name of a client's certificate is its user name
  public record Logins(TokenKind tokens, int bcryptCost, boolean acceptsCertificates) {}

  /// What a client gets when it logs in (`--auth-token`).
  public sealed interface TokenKind {
    /// A secret that all members know for some time. Each use prolongs this time.
    record Simple(Duration timeToLive) implements TokenKind {}

    /// A JSON Web Token. Without a private key, the member can check tokens, but issue none.
    ///
    /// @param algorithm its name in such tokens, for example `RS256`
    record Signed(
        String algorithm, Optional<Path> publicKey, Optional<Path> privateKey, Duration timeToLive)
        implements TokenKind {}
  }

  /// What operators can see of the member.
  ///
  /// @param traces where traces of calls go, if they are made
  public record Observation(
      MetricsDetail metrics,
      Duration slowRequest,
      Duration slowApply,
      Optional<TraceCollector> traces) {}

  /// The OpenTelemetry collector that receives traces of calls (`--enable-distributed-tracing`).
  ///
  /// @param address its host and port
  /// @param serviceName the name of the cluster in traces
  /// @param instanceId the name of this member in traces; may be empty
  /// @param samplesPerMillion how many of a million calls are traced whose clients do not trace
  ///   them
  public record TraceCollector(
      String address, String serviceName, String instanceId, int samplesPerMillion) {}

  public enum MetricsDetail {
    BASIC,
    /// Also has a latency histogram of every gRPC method.
    EXTENSIVE
  }
}
