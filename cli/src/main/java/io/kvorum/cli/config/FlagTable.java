package io.kvorum.cli.config;

import io.kvorum.cli.config.Flag.Policy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SequencedMap;

/// Lists every flag that the server knows: etcd's flags, our own, and names that older releases of
/// etcd had. The help of the server and the tables of spec/operations.md §1 are made from this
/// list.
///
/// [Settings] does what the last column says, and [BuilderFlags] decides what the values mean.
final class FlagTable {
  /// One row per flag, below the name of its section. Flags that differ only in their names share a
  /// row. The columns are
  ///
  /// ```
  /// names | kind, or the allowed values | default | what it is for | what becomes of it
  /// ```
  ///
  /// Without the last column, the flag works. `no effect` means that it is accepted with a warning,
  /// and `refused` that only its default is accepted. The reason comes after the colon. An old name
  /// has only two columns: the second one is its successor.
  private static final String ROWS =
      """
      Member
      name                            | text     | default               | The name of this member. The default gives a warning.
      data-dir                        | text     |                       | The directory of its data. Without this flag it is `<name>.etcd`.
      wal-dir                         | text     |                       | Another directory for the log.
      snapshot-count                  | uint     | 10000                 | How many entries are applied until the state is made durable. 0 means the default.
      snapshot-catchup-entries        | uint     | 5000                  | How many log entries are kept for slow followers. 0 means the default.
      heartbeat-interval              | uint     | 100                   | Milliseconds between two heartbeats of the leader.
      election-timeout                | uint     | 1000                  | Milliseconds without a heartbeat after which members elect a new leader.
      initial-election-tick-advance   | bool     | true                  | Hold a first election sooner. | no effect: elections have their own time limits
      listen-peer-urls                | urls     | http://localhost:2380 | Where the member listens for other members: IP addresses or `localhost`.
      listen-client-urls              | urls     | http://localhost:2379 | Where it listens for clients, with gRPC and HTTP on one port.
      listen-client-http-urls         | urls     |                       | Where it listens for HTTP alone. The client URLs then serve gRPC alone.
      max-snapshots                   | uint     | 5                     | How many snapshot files are kept. | no effect: snapshot files are not kept
      max-wals                        | uint     | 5                     | How many log files are kept. | no effect: the log is dropped as soon as the state is durable
      memory-mlock                    | bool     | false                 | Keep the store in RAM. | no effect: memory is not locked
      quota-backend-bytes             | int      | 0                     | The size of the store at which writes are refused. 0 means 2 GiB, and a negative number no limit. Above 8 GiB there is a warning.
      backend-bbolt-freelist-type     | text     | map                   | For the storage engine of etcd. | no effect: the storage engine is not bbolt
      backend-batch-interval          | duration | 0s                    | For the storage engine of etcd. | no effect: the storage engine is not bbolt
      backend-batch-limit             | int      | 0                     | For the storage engine of etcd. | no effect: the storage engine is not bbolt
      max-txn-ops                     | uint     | 128                   | How many operations a list of a transaction may have.
      max-request-bytes               | uint     | 1572864               | The size of the largest request. Above 10 MiB there is a warning.
      max-concurrent-streams          | uint32   | 4294967295            | How many calls may be open on one connection.
      grpc-keepalive-min-time         | duration | 5s                    | Clients without TLS that ping more often than this are disconnected.
      grpc-keepalive-interval         | duration | 2h0m0s                | After this time, the member pings an idle client. 0 means never.
      grpc-keepalive-timeout          | duration | 20s                   | How long a client may take to answer a ping. 0 means that there are no pings.
      socket-reuse-port               | bool     | false                 | Set `SO_REUSEPORT` for all listeners.
      socket-reuse-address            | bool     | false                 | Set `SO_REUSEADDR` for all listeners.
      enable-grpc-gateway             | bool     | true                  | Serve the API as JSON over HTTP.
      raft-read-timeout raft-write-timeout | duration | 5s               | A time limit of connections between members. | no effect: these connections have their own time limits
      feature-gates                   | text     |                       | Features to turn on or off, such as `InitialCorruptCheck=true,LeaseCheckpoint=false`.
      config-file                     | text     |                       | A YAML or JSON file with all settings. All other flags and the environment are then ignored.
      version                         | bool     | false                 | Print the version, and exit.

      Clustering
      initial-advertise-peer-urls     | urls     | http://localhost:2380 | Where the other members reach this one. `--initial-cluster` must have the same URLs.
      initial-cluster                 | text     |                       | The members that found the cluster, such as `n1=url,n1=url2,n2=url3`. Without this flag it is only this member.
      initial-cluster-state           | new/existing | new               | Whether the member founds a cluster or joins one.
      initial-cluster-token           | text     | etcd-cluster          | A name for the cluster, from which the ids of its founders are derived.
      advertise-client-urls           | urls     | http://localhost:2379 | Where clients reach this member. Must be given together with `--listen-client-urls`.
      discovery                       | text     |                       | The URL of an old discovery service. | refused: this service is gone, use --discovery-token and --discovery-endpoints
      discovery-fallback              | exit/proxy | exit                | What to do if the discovery fails. `proxy` is refused, because there is no proxy any more.
      discovery-proxy                 | text     |                       | A proxy for `--discovery`. | no effect: it belongs to old releases
      discovery-token                 | text     |                       | The token under which the founders of a cluster find each other in another cluster.
      discovery-endpoints             | text     |                       | The endpoints of this other cluster.
      discovery-dial-timeout          | duration | 2s                    | A time limit of connections to it. | no effect: these connections have their own time limits
      discovery-request-timeout       | duration | 5s                    | How long a request to it may take.
      discovery-keepalive-time        | duration | 2s                    | A time limit of connections to it. | no effect: these connections have their own time limits
      discovery-keepalive-timeout     | duration | 6s                    | A time limit of connections to it. | no effect: these connections have their own time limits
      discovery-insecure-transport    | bool     | true                  | Use no TLS for it, unless a URL or another flag asks for TLS.
      discovery-insecure-skip-tls-verify | bool  | false                 | Accept any certificate of it. Only for tests.
      discovery-cert                  | text     |                       | The file with the certificate that the member presents to it.
      discovery-key                   | text     |                       | The file with the key of this certificate.
      discovery-cacert                | text     |                       | The file with the authorities that issue its certificates.
      discovery-user                  | text     |                       | The user who may write there, as `name` or `name:password`.
      discovery-password              | text     |                       | The password of this user.
      discovery-srv                   | text     |                       | The DNS domain whose SRV records list the founders.
      discovery-srv-name              | text     |                       | An ending for the names of these records.
      strict-reconfig-check           | bool     | true                  | Refuse changes of the membership that endanger the quorum.
      pre-vote                        | bool     | true                  | Ask the other members before an election, so that a member that returns does not disturb the leader.
      auto-compaction-mode            | text     | periodic              | What `--auto-compaction-retention` means: `periodic` or `revision`.
      auto-compaction-retention       | text     | 0                     | How much history is kept: a time such as `8h`, or a number of revisions. 0 means all.
      max-learners                    | uint     | 1                     | How many learners the cluster may have.

      Security
      cert-file                       | text     |                       | The file with the certificate that the member presents to clients.
      key-file                        | text     |                       | The file with the key of this certificate.
      client-cert-file                | text     |                       | Another certificate, for when the member is itself a client.
      client-key-file                 | text     |                       | The file with the key of this certificate.
      client-cert-auth                | bool     | false                 | Demand certificates from clients.
      trusted-ca-file                 | text     |                       | The file with the authorities that issue the certificates of clients.
      client-crl-file                 | text     |                       | The file with the certificates of clients that are revoked.
      client-cert-allowed-hostname    | text     |                       | Host names, of which the certificate of a client must have one.
      auto-tls                        | bool     | false                 | Make a certificate for clients, which they cannot check.
      peer-cert-file                  | text     |                       | The file with the certificate that the member presents to other members.
      peer-key-file                   | text     |                       | The file with the key of this certificate.
      peer-client-cert-file           | text     |                       | Another certificate, for when the member connects to others.
      peer-client-key-file            | text     |                       | The file with the key of this certificate.
      peer-client-cert-auth           | bool     | false                 | Demand certificates from other members.
      peer-trusted-ca-file            | text     |                       | The file with the authorities that issue the certificates of members.
      peer-crl-file                   | text     |                       | The file with the certificates of members that are revoked.
      peer-cert-allowed-cn            | text     |                       | Common names, of which the certificate of a member must have one.
      peer-cert-allowed-hostname      | text     |                       | Host names, of which the certificate of a member must have one.
      peer-skip-client-san-verification | bool   | false                 | Do not compare the addresses of members with those in their certificates.
      peer-auto-tls                   | bool     | false                 | Make a certificate for other members, which they cannot check.
      self-signed-cert-validity       | uint     | 1                     | For how many years these certificates are valid.
      cipher-suites                   | text     |                       | The allowed cipher suites of TLS 1.2. Without this flag, all good ones are allowed.
      tls-min-version                 | text     | TLS1.2                | The lowest allowed version: `TLS1.2` or `TLS1.3`.
      tls-max-version                 | text     |                       | The highest allowed version.
      cors                            | text     | *                     | The web origins whose scripts may use the HTTP pages.
      host-whitelist                  | text     | *                     | The host names under which the HTTP pages answer without TLS.

      Authentication, metrics, logs, traces
      auth-token                      | text     | simple                | The kind of tokens for users: `simple`, or `jwt` with options.
      auth-token-ttl                  | uint     | 300                   | For how many seconds a simple token is valid without being used.
      bcrypt-cost                     | uint     | 10                    | How much work the hash of a password is, from 4 to 31.
      enable-pprof                    | bool     | false                 | Serve profiles of Go programs. | no effect: this is not a Go program
      metrics                         | text     | basic                 | `basic`, or `extensive` with the latencies of all calls.
      listen-metrics-urls             | urls     |                       | Further URLs for metrics and health.
      logger                          | text     | zap                   | Which library writes the log. Nothing else is allowed.
      log-outputs                     | text     | default               | Where log lines go: `stderr`, `stdout`, `systemd/journal`, files, or `/dev/null` for nowhere.
      log-level                       | text     | info                  | The lowest level that is written: `debug`, `info`, `warn`, `error`, `panic` or `fatal`.
      log-format                      | text     | json                  | `json` or `console`.
      enable-log-rotation             | bool     | false                 | Replace the log file when it is too large. There must be exactly one.
      log-rotation-config-json        | text     | {"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false} | When the file is replaced, in MB, and how many days and files are kept.
      warning-unary-request-duration  | duration | 300ms                 | Calls that take longer get a line `request stats`.
      warning-apply-duration          | duration | 100ms                 | Commands that take longer get a line `apply request took too long`.
      enable-distributed-tracing      | bool     | false                 | Send traces of calls to an OpenTelemetry collector.
      distributed-tracing-address     | text     | localhost:4317        | The collector, which must speak OTLP over gRPC without TLS.
      distributed-tracing-service-name | text    | etcd                  | The name of the cluster in traces.
      distributed-tracing-instance-id | text     |                       | The name of this member in traces.
      distributed-tracing-sampling-rate | int    | 0                     | How many of a million calls are traced. If a client traces its call, the client decides.

      Checks, compaction, and what is unsafe
      corrupt-check-time              | duration | 0s                    | How often the leader compares the data of all members. 0 means never.
      compact-hash-check-time         | duration | 1m0s                  | How often the leader compares the hashes of compactions.
      compaction-batch-limit          | int      | 1000                  | The size of the steps of a compaction. | no effect: a compaction drops whole files
      compaction-sleep-interval       | duration | 10ms                  | The pause between these steps. | no effect: a compaction drops whole files
      watch-progress-notify-interval  | duration | 10m0s                 | How often watchers without events hear of the newest revision. At least `100ms`.
      bootstrap-defrag-threshold-megabytes | uint | 0                    | Defragment at the start if that frees so much. | no effect: space is freed in the background
      downgrade-check-time            | duration | 5s                    | How often a downgrade is checked. | no effect: a cluster is not downgraded in place
      force-new-cluster               | bool     | false                 | Remove all other members from the cluster.
      unsafe-no-fsync                 | bool     | false                 | Never sync files. A power failure then loses data.

      Kvorum's own flags
      join                            | text     |                       | Endpoints of a running cluster, to which a new member adds itself.
      join-user                       | text     |                       | A user of this cluster with the role `root`, as `name` or `name:password`.
      join-password                   | text     |                       | The password of this user.
      join-auth-jwt-token             | text     |                       | A token to use instead of `--join-user`.
      snapshot-dir                    | text     |                       | The directory into which the member writes backups by itself. Without this flag there are none.
      snapshot-interval               | duration | 1h0m0s                | How often it writes one.
      snapshot-keep                   | uint     | 24                    | How many of its backups are kept.
      kvorum-etcd-version             | text     | 3.7.0                 | The version of etcd that the member tells clients.
      kvorum-storage-memory-bytes     | int      | 0                     | Memory for the storage engine. 0 means an eighth of the machine's or container's, and at most 256 MiB.
      kvorum-read-memory-bytes        | int      | 0                     | Memory for large answers while they are sent. 0 means an eighth of the machine's or container's, at most 128 MiB, or a sixteenth of a large one's.
      kvorum-network-memory-bytes     | int      | 0                     | Memory for requests, watchers and small responses; at most a quarter of the heap is used. 0 means a sixteenth of the machine's or container's, and at most 128 MiB.
      kvorum-max-connections          | uint32   | 0                     | How many clients may be connected. 0 means as many as the heap and the limit for open files allow.

      Old names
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
      ca-file experimental-enable-v2v3 log-output log-package-levels peer-ca-file proxy proxy-dial-timeout proxy-failure-wait proxy-read-timeout proxy-refresh-interval proxy-write-timeout v2-deprecation | text | | | no effect: it belongs to old releases
      cluster-active-size cluster-remove-delay cluster-sync-interval config debug enable-v2 force max-result-buffer max-retry-attempts peer-election-timeout peer-heartbeat-interval retry-interval snapshot test.coverprofile test.outputdir v vv | bool | false | | no effect: it belongs to old releases
      """;

  private static final String GATE = "feature-gates=";

  static final FlagTable SERVER = new FlagTable();

  private final SequencedMap<String, Flag> byName = new LinkedHashMap<>();
  private final SequencedMap<String, List<Flag>> bySection = new LinkedHashMap<>();

  private FlagTable() {
    String section = "";
    for (String row : ROWS.split("\n", -1)) {
      String[] cells = row.split("\\|", -1);
      if (cells.length > 1) {
        for (String name : cells[0].strip().split(" ", -1)) {
          add(section, flag(name, cells));
        }
      } else if (!row.isBlank()) {
        section = row;
      }
    }
  }

  private Flag flag(String name, String[] cells) {
    String second = cells[1].strip();
    if (cells.length == 2) {
      return oldName(name, second);
    }
    boolean isChoice = second.contains("/");
    return new Flag(
        name,
        isChoice ? Flag.Kind.TEXT : Flag.Kind.valueOf(second.toUpperCase(Locale.ROOT)),
        cells[2].strip(),
        isChoice ? List.of(second.split("/", -1)) : List.of(),
        cells[3].strip(),
        cells.length == 4 ? new Policy.Effective() : policy(cells[4].strip()));
  }

  private static Policy policy(String text) {
    String[] parts = text.split(": ", 2);
    return switch (parts[0]) {
      case "no effect" -> new Policy.Ignored(parts[1]);
      case "refused" -> new Policy.Refused(parts[1]);
      default -> throw new IllegalStateException("what becomes of a flag: " + text);
    };
  }

  private Flag oldName(String name, String successor) {
    if (successor.startsWith(GATE)) {
      Policy gate = new Policy.NowGate(successor.substring(GATE.length()));
      return new Flag(name, Flag.Kind.BOOL, "false", List.of(), "", gate);
    }
    Flag now = find(successor).orElseThrow();
    return new Flag(
        name, now.kind(), now.initial(), now.choices(), "", new Policy.RenamedTo(successor));
  }

  private void add(String section, Flag flag) {
    byName.put(flag.name(), flag);
    bySection.computeIfAbsent(section, key -> new ArrayList<>()).add(flag);
  }

  Optional<Flag> find(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  Iterable<Flag> all() {
    return Collections.unmodifiableCollection(byName.values());
  }

  /// The flags of each section, in the order of the help text.
  SequencedMap<String, List<Flag>> sections() {
    return Collections.unmodifiableSequencedMap(bySection);
  }
}
