package io.kvorum.cli.config;

import io.kvorum.cli.config.Flag.Policy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SequencedMap;

/// Defines all server flags: etcd's, Kvorum's, and deprecated names from older etcd releases. The
/// `--help` output and the tables in spec/operations.md §1 are generated from this table.
///
/// [FlagValues] enforces each flag's policy, and [BuilderConfigurer] interprets the values.
final class FlagTable {
  /// One row per flag, grouped under section headings. Flags that differ only in name share a row.
  /// The columns are:
  ///
  /// ```
  /// names | type or allowed values | default | description | policy
  /// ```
  ///
  /// A flag without a policy is fully supported. `no effect` means that it is accepted with a
  /// warning, and `unsupported` that only the default is accepted; the reason follows the colon. A
  /// deprecated alias has only two columns: its name and its replacement.
  private static final String ROWS =
      """
      Member
      name                            | text     | default               | Human-readable name for this member. Using the default logs a warning.
      data-dir                        | text     |                       | Path to the data directory. Defaults to `<name>.etcd`.
      wal-dir                         | text     |                       | Path to a dedicated WAL directory.
      snapshot-count                  | uint     | 10000                 | Number of applied entries that triggers a flush of the state to disk. 0 means the default.
      snapshot-catchup-entries        | uint     | 5000                  | Number of log entries retained for slow followers. 0 means the default.
      heartbeat-interval              | uint     | 100                   | Heartbeat interval, in milliseconds.
      election-timeout                | uint     | 1000                  | Election timeout, in milliseconds.
      initial-election-tick-advance   | bool     | true                  | Fast-forward the initial election ticks. | no effect: Kvorum manages initial election timing itself
      listen-peer-urls                | urls     | http://localhost:2380 | URLs to listen on for peer traffic. Hosts must be IP addresses or `localhost`.
      listen-client-urls              | urls     | http://localhost:2379 | URLs to listen on for client traffic, both gRPC and HTTP.
      listen-client-http-urls         | urls     |                       | URLs to listen on for HTTP only. If set, the client URLs serve only gRPC.
      max-snapshots                   | uint     | 5                     | Maximum number of snapshot files to retain. | no effect: snapshot files are not retained
      max-wals                        | uint     | 5                     | Maximum number of WAL files to retain. | no effect: the log is truncated as soon as the state is durable
      memory-mlock                    | bool     | false                 | Lock the store in memory. | no effect: memory is not locked
      quota-backend-bytes             | int      | 0                     | Store size at which writes are rejected. 0 means 2 GiB, and a negative value disables the quota. Values above 8 GiB log a warning.
      backend-bbolt-freelist-type     | text     | map                   | bbolt tuning option. | no effect: the storage engine is not bbolt
      backend-batch-interval          | duration | 0s                    | bbolt tuning option. | no effect: the storage engine is not bbolt
      backend-batch-limit             | int      | 0                     | bbolt tuning option. | no effect: the storage engine is not bbolt
      max-txn-ops                     | uint     | 128                   | Maximum number of operations in each list of a transaction.
      max-request-bytes               | uint     | 1572864               | Maximum request size. Values above 10 MiB log a warning.
      max-concurrent-streams          | uint32   | 4294967295            | Maximum number of concurrent streams per connection.
      grpc-keepalive-min-time         | duration | 5s                    | Minimum interval between client pings. Plaintext clients that ping more often are disconnected.
      grpc-keepalive-interval         | duration | 2h0m0s                | Idle time after which the server pings a client. 0 disables pings.
      grpc-keepalive-timeout          | duration | 20s                   | Time to wait for a ping acknowledgment. 0 disables pings.
      socket-reuse-port               | bool     | false                 | Set `SO_REUSEPORT` for all listeners.
      socket-reuse-address            | bool     | false                 | Set `SO_REUSEADDR` for all listeners.
      enable-grpc-gateway             | bool     | true                  | Enable the JSON gateway.
      raft-read-timeout raft-write-timeout | duration | 5s               | Read or write timeout for peer connections. | no effect: these connections use built-in timeouts
      feature-gates                   | text     |                       | Feature gates to enable or disable, such as `InitialCorruptCheck=true,LeaseCheckpoint=false`.
      config-file                     | text     |                       | Path to a YAML or JSON configuration file. If set, all other flags and environment variables are ignored.
      version                         | bool     | false                 | Print the version and exit.

      Clustering
      initial-advertise-peer-urls     | urls     | http://localhost:2380 | Peer URLs to advertise to the cluster. Must match this member's entry in `--initial-cluster`.
      initial-cluster                 | text     |                       | Initial cluster members, such as `n1=url,n1=url2,n2=url3`. Defaults to this member only.
      initial-cluster-state           | new/existing | new               | Whether to bootstrap a new cluster or join an existing one.
      initial-cluster-token           | text     | etcd-cluster          | Cluster token, used to derive the initial member IDs.
      advertise-client-urls           | urls     | http://localhost:2379 | URLs to advertise to clients. Required if `--listen-client-urls` is set.
      discovery                       | text     |                       | URL of the legacy discovery service. | unsupported: v2 discovery has been removed; use --discovery-token and --discovery-endpoints
      discovery-fallback              | exit/proxy | exit                | Behavior if discovery fails. `proxy` is no longer supported.
      discovery-proxy                 | text     |                       | Proxy for `--discovery`. | no effect: obsolete flag from earlier etcd releases
      discovery-token                 | text     |                       | Token under which the initial members register with the discovery service.
      discovery-endpoints             | text     |                       | Endpoints of the discovery service.
      discovery-dial-timeout          | duration | 2s                    | Dial timeout for the discovery service. | no effect: these connections use built-in timeouts
      discovery-request-timeout       | duration | 5s                    | Request timeout for the discovery service.
      discovery-keepalive-time        | duration | 2s                    | Keepalive interval for the discovery service. | no effect: these connections use built-in timeouts
      discovery-keepalive-timeout     | duration | 6s                    | Keepalive timeout for the discovery service. | no effect: these connections use built-in timeouts
      discovery-insecure-transport    | bool     | true                  | Connect to the discovery service without TLS, unless a URL or another flag requires it.
      discovery-insecure-skip-tls-verify | bool  | false                 | Skip verification of the discovery service's certificate. For testing only.
      discovery-cert                  | text     |                       | Path to the client certificate for the discovery service.
      discovery-key                   | text     |                       | Path to the private key for `--discovery-cert`.
      discovery-cacert                | text     |                       | Path to the CA bundle for verifying the discovery service.
      discovery-user                  | text     |                       | User for the discovery service, as `name` or `name:password`.
      discovery-password              | text     |                       | Password for `--discovery-user`.
      discovery-srv                   | text     |                       | DNS domain whose SRV records list the initial members.
      discovery-srv-name              | text     |                       | Suffix for the SRV service name.
      strict-reconfig-check           | bool     | true                  | Reject membership changes that could cause quorum loss.
      pre-vote                        | bool     | true                  | Enable Raft pre-vote, which prevents a rejoining member from disrupting the leader.
      auto-compaction-mode            | text     | periodic              | How to interpret `--auto-compaction-retention`: `periodic` or `revision`.
      auto-compaction-retention       | text     | 0                     | History to retain: a duration such as `8h`, or a number of revisions. 0 disables auto-compaction.
      max-learners                    | uint     | 1                     | Maximum number of learners in the cluster.

      Security
      cert-file                       | text     |                       | Path to the server certificate for client connections.
      key-file                        | text     |                       | Path to the private key for `--cert-file`.
      client-cert-file                | text     |                       | Path to a separate certificate to use when the member acts as a client.
      client-key-file                 | text     |                       | Path to the private key for `--client-cert-file`.
      client-cert-auth                | bool     | false                 | Require client certificates.
      trusted-ca-file                 | text     |                       | Path to the CA bundle for verifying client certificates.
      client-crl-file                 | text     |                       | Path to the revocation list for client certificates.
      client-cert-allowed-hostname    | text     |                       | Allowed host names for client certificates.
      auto-tls                        | bool     | false                 | Generate a self-signed certificate for client connections.
      peer-cert-file                  | text     |                       | Path to the certificate for peer connections.
      peer-key-file                   | text     |                       | Path to the private key for `--peer-cert-file`.
      peer-client-cert-file           | text     |                       | Path to a separate certificate for outbound peer connections.
      peer-client-key-file            | text     |                       | Path to the private key for `--peer-client-cert-file`.
      peer-client-cert-auth           | bool     | false                 | Require client certificates from peers.
      peer-trusted-ca-file            | text     |                       | Path to the CA bundle for verifying peer certificates.
      peer-crl-file                   | text     |                       | Path to the revocation list for peer certificates.
      peer-cert-allowed-cn            | text     |                       | Allowed common names for peer certificates.
      peer-cert-allowed-hostname      | text     |                       | Allowed host names for peer certificates.
      peer-skip-client-san-verification | bool   | false                 | Skip verifying a peer's address against the SANs in its certificate.
      peer-auto-tls                   | bool     | false                 | Generate a self-signed certificate for peer connections.
      self-signed-cert-validity       | uint     | 1                     | Validity of generated certificates, in years.
      cipher-suites                   | text     |                       | Allowed TLS 1.2 cipher suites. Defaults to all secure suites.
      tls-min-version                 | text     | TLS1.2                | Minimum TLS version: `TLS1.2` or `TLS1.3`.
      tls-max-version                 | text     |                       | Maximum TLS version.
      cors                            | text     |                       | Origins whose web pages may call this member, besides its own. `*` allows all.
      host-whitelist                  | text     |                       | Allowed host names for plaintext HTTP requests. `*` allows all. If unset, only web pages are restricted, to `localhost`, IP addresses and advertised hosts.

      Authentication, metrics, logging, and tracing
      auth-token                      | text     | simple                | Auth token type: `simple`, or `jwt` followed by options.
      auth-token-ttl                  | uint     | 300                   | Idle lifetime of a simple token, in seconds.
      bcrypt-cost                     | uint     | 10                    | bcrypt cost factor for password hashes, from 4 to 31.
      enable-pprof                    | bool     | false                 | Serve Go runtime profiles. | no effect: this is not a Go program
      metrics                         | text     | basic                 | Metrics detail: `basic`, or `extensive` to add gRPC latency histograms.
      listen-metrics-urls             | urls     |                       | Additional URLs to listen on for the metrics and health endpoints.
      logger                          | text     | zap                   | Logging library. Only `zap` is accepted.
      log-outputs                     | text     | default               | Log destinations: `stderr`, `stdout`, `systemd/journal`, file paths, or `/dev/null` to discard.
      log-level                       | text     | info                  | Minimum log level: `debug`, `info`, `warn`, `error`, `panic` or `fatal`.
      log-format                      | text     | json                  | Log format: `json` or `console`.
      enable-log-rotation             | bool     | false                 | Enable log rotation. Requires a single log file.
      log-rotation-config-json        | text     | {"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false} | Log rotation settings: the maximum size in MB, and the number of days and files to retain.
      warning-unary-request-duration  | duration | 300ms                 | Threshold above which a call is logged as `request stats`.
      warning-apply-duration          | duration | 100ms                 | Threshold above which a command is logged as `apply request took too long`.
      enable-distributed-tracing      | bool     | false                 | Export traces to an OpenTelemetry collector.
      distributed-tracing-address     | text     | localhost:4317        | Collector address (OTLP over plaintext gRPC).
      distributed-tracing-service-name | text    | etcd                  | Service name that identifies the cluster in traces.
      distributed-tracing-instance-id | text     |                       | Instance ID that identifies this member in traces.
      distributed-tracing-sampling-rate | int    | 0                     | Number of calls to sample per million. A client's sampling decision takes precedence.

      Corruption checks, compaction, and unsafe options
      corrupt-check-time              | duration | 0s                    | Interval between the leader's corruption checks. 0 disables them.
      compact-hash-check-time         | duration | 1m0s                  | Interval between the leader's compaction hash checks.
      compaction-batch-limit          | int      | 1000                  | Compaction batch size. | no effect: compaction deletes entire files
      compaction-sleep-interval       | duration | 10ms                  | Pause between compaction batches. | no effect: compaction deletes entire files
      watch-progress-notify-interval  | duration | 10m0s                 | Interval between progress notifications to idle watchers. At least `100ms`.
      bootstrap-defrag-threshold-megabytes | uint | 0                    | Defragment at startup if it would free at least this much space. | no effect: space is freed in the background
      downgrade-check-time            | duration | 5s                    | Interval between downgrade status checks. | no effect: in-place downgrades are not supported
      force-new-cluster               | bool     | false                 | Force a new single-member cluster by removing all other members.
      unsafe-no-fsync                 | bool     | false                 | Disable fsync. Unsafe: a power failure loses data.

      Kvorum-specific flags
      join                            | text     |                       | Endpoints of a running cluster for a new member to join.
      join-user                       | text     |                       | User with the `root` role, for `--join` and `--auto-replace`, as `name` or `name:password`.
      join-password                   | text     |                       | Password for `--join-user`.
      join-auth-jwt-token             | text     |                       | Auth token to use instead of `--join-user`.
      client-cert-allowed-cn          | text     |                       | Allowed common names for client certificates.
      auto-replace                    | bool     | false                 | Replace this member in its cluster if its data directory is empty or stale.
      auto-disarm-nospace             | bool     | true                  | Clear the NOSPACE alarm once the store has been below 90% of the quota for a minute.
      compact-near-quota              | bool     | false                 | Compact the oldest history when the store nears the quota.
      divergence-check-interval       | duration | 5s                    | Interval between comparisons of this member's state hash with those of its peers. 0 disables them.
      scrub-interval                  | duration | 24h0m0s               | Interval between verifications of this member's files and stored data. 0 disables them.
      auto-repair                     | bool     | true                  | Replace a damaged or diverged store with a snapshot from another member.
      snapshot-dir                    | text     |                       | Directory for automatic backups. If unset, they are disabled.
      snapshot-interval               | duration | 1h0m0s                | Interval between automatic backups.
      snapshot-keep                   | uint     | 24                    | Number of automatic backups to retain.
      audit-log                       | text     |                       | File that records writes, administrative calls and denied requests. If unset, none is written.
      console                         | bool     | true                  | Serve the web console at `/ui/`. Requires the JSON gateway.
      reserve-disk-space              | bool     | true                  | Transfer leadership away from a nearly full disk, and reject puts unless a quorum has disk space.
      max-key-bytes                   | uint     | 32768                 | Maximum size of a key that can be written. Longer keys that already exist can be read and deleted.
      kvorum-etcd-version             | text     | 3.7.0                 | etcd version to report to clients.
      kvorum-storage-memory-bytes     | int      | 0                     | Memory budget for the storage engine. 0 means 1/8 of machine or container memory, up to 128 MiB on two cores and 512 MiB on eight or more.
      kvorum-read-memory-bytes        | int      | 0                     | Memory budget for large in-flight responses. 0 means 1/8 of machine or container memory up to 128 MiB, or 1/16 if that is larger.
      kvorum-network-memory-bytes     | int      | 0                     | Memory budget for requests, watchers and small responses, capped at 1/4 of the heap. 0 means 1/16 of machine or container memory, up to 128 MiB.
      kvorum-max-connections          | uint32   | 0                     | Maximum number of client connections. 0 derives the limit from the heap size and the open file limit.

      Deprecated flag names
      experimental-backend-bbolt-freelist-type          | backend-bbolt-freelist-type
      experimental-bootstrap-defrag-threshold-megabytes | bootstrap-defrag-threshold-megabytes
      experimental-compact-hash-check-enabled           | feature-gates=CompactHashCheck
      experimental-compact-hash-check-time              | compact-hash-check-time
      experimental-compaction-batch-limit               | compaction-batch-limit
      experimental-compaction-sleep-interval            | compaction-sleep-interval
      experimental-corrupt-check-time                   | corrupt-check-time
      experimental-distributed-tracing-address          | distributed-tracing-address
      experimental-distributed-tracing-instance-id      | distributed-tracing-instance-id
      experimental-distributed-tracing-sampling-rate    | distributed-tracing-sampling-rate
      experimental-distributed-tracing-service-name     | distributed-tracing-service-name
      experimental-downgrade-check-time                 | downgrade-check-time
      experimental-enable-distributed-tracing           | enable-distributed-tracing
      experimental-enable-lease-checkpoint              | feature-gates=LeaseCheckpoint
      experimental-enable-lease-checkpoint-persist      | feature-gates=LeaseCheckpointPersist
      experimental-initial-corrupt-check                | feature-gates=InitialCorruptCheck
      experimental-max-learners                         | max-learners
      experimental-memory-mlock                         | memory-mlock
      experimental-peer-skip-client-san-verification    | peer-skip-client-san-verification
      experimental-set-member-localaddr                 | feature-gates=SetMemberLocalAddr
      experimental-snapshot-catchup-entries             | snapshot-catchup-entries
      experimental-stop-grpc-service-on-defrag          | feature-gates=StopGRPCServiceOnDefrag
      experimental-txn-mode-write-with-shared-buffer    | feature-gates=TxnModeWriteWithSharedBuffer
      experimental-warning-apply-duration               | warning-apply-duration
      experimental-warning-unary-request-duration       | warning-unary-request-duration
      experimental-watch-progress-notify-interval       | watch-progress-notify-interval
      ca-file experimental-enable-v2v3 log-output log-package-levels peer-ca-file proxy proxy-dial-timeout proxy-failure-wait proxy-read-timeout proxy-refresh-interval proxy-write-timeout v2-deprecation | text | | | no effect: obsolete flag from earlier etcd releases
      cluster-active-size cluster-remove-delay cluster-sync-interval config debug enable-v2 force max-result-buffer max-retry-attempts peer-election-timeout peer-heartbeat-interval retry-interval snapshot test.coverprofile test.outputdir v vv | bool | false | | no effect: obsolete flag from earlier etcd releases
      """;

  private static final String GATE_PREFIX = "feature-gates=";

  static final FlagTable SERVER = new FlagTable();

  private final SequencedMap<String, Flag> byName = new LinkedHashMap<>();
  private final SequencedMap<String, List<Flag>> bySection = new LinkedHashMap<>();

  private FlagTable() {
    String section = "";
    for (String row : ROWS.split("\n", -1)) {
      String[] cells = row.split("\\|", -1);
      if (cells.length > 1) {
        for (String name : cells[0].strip().split(" ", -1)) {
          add(section, parseFlag(name, cells));
        }
      } else if (!row.isBlank()) {
        section = row;
      }
    }
  }

  private Flag parseFlag(String name, String[] cells) {
    String typeOrReplacement = cells[1].strip();
    if (cells.length == 2) {
      return deprecatedAlias(name, typeOrReplacement);
    }
    boolean isChoice = typeOrReplacement.contains("/");
    return new Flag(
        name,
        isChoice ? Flag.Kind.TEXT : Flag.Kind.valueOf(typeOrReplacement.toUpperCase(Locale.ROOT)),
        cells[2].strip(),
        isChoice ? List.of(typeOrReplacement.split("/", -1)) : List.of(),
        cells[3].strip(),
        cells.length == 4 ? new Policy.Supported() : parsePolicy(cells[4].strip()));
  }

  private static Policy parsePolicy(String text) {
    String[] parts = text.split(": ", 2);
    return switch (parts[0]) {
      case "no effect" -> new Policy.Ignored(parts[1]);
      case "unsupported" -> new Policy.Unsupported(parts[1]);
      default -> throw new IllegalStateException("unknown flag policy: " + text);
    };
  }

  private Flag deprecatedAlias(String name, String replacement) {
    if (replacement.startsWith(GATE_PREFIX)) {
      Policy gate = new Policy.ReplacedByGate(replacement.substring(GATE_PREFIX.length()));
      return new Flag(name, Flag.Kind.BOOL, "false", List.of(), "", gate);
    }
    Flag target = find(replacement).orElseThrow();
    return new Flag(
        name,
        target.kind(),
        target.defaultValue(),
        target.choices(),
        "",
        new Policy.RenamedTo(replacement));
  }

  private void add(String section, Flag flag) {
    byName.put(flag.name(), flag);
    bySection.computeIfAbsent(section, key -> new ArrayList<>()).add(flag);
  }

  Optional<Flag> find(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  /// Returns whether etcd has never had this flag.
  boolean isKvorumSpecific(Flag flag) {
    return bySection.getOrDefault("Kvorum-specific flags", List.of()).contains(flag);
  }

  /// Returns whether only earlier etcd releases act on this flag. It is accepted on the command
  /// line, but ignored in the environment and in a configuration file, as it is by etcd.
  boolean isRemovedFromEtcd(Flag flag) {
    return bySection.getOrDefault("Deprecated flag names", List.of()).contains(flag)
        || List.of("discovery", "discovery-proxy").contains(flag.name());
  }

  Iterable<Flag> all() {
    return Collections.unmodifiableCollection(byName.values());
  }

  /// Returns the flags by section, in help output order.
  SequencedMap<String, List<Flag>> sections() {
    return Collections.unmodifiableSequencedMap(bySection);
  }
}
