package io.kvorum.embedded;

import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// A production member that runs in the current JVM and accepts any etcd v3 client.
///
/// ```java
/// try (DurableMember member = DurableMember.builder().dataDirectory(directory).start()) {
///   use(member.endpoint());
/// }
/// ```
///
/// It syncs every write to disk, has the standalone server's timeouts, and resumes from its data
/// directory. For a disposable cluster with faults, use [TestCluster].
///
/// All threads are daemon threads, so an open member does not keep the JVM alive. Instances are
/// thread-safe.
public interface DurableMember extends AutoCloseable {
  /// Returns a builder. The first call loads the server.
  ///
  /// @throws EmbeddedException if this Java version or platform is not supported
  static Builder builder() {
    return ServerClassLoader.newBuilder("DurableMemberBuilder", Builder.class);
  }

  /// Returns the name that appears in the cluster's member list.
  String name();

  /// Returns the advertised client URL, such as `http://10.0.0.1:2379`.
  URI endpoint();

  /// Returns whether the member has neither failed nor been closed.
  boolean isRunning();

  /// Returns the member's most recent log lines at `INFO` and above, oldest first, regardless of
  /// the logging configuration.
  List<String> recentLogs();

  /// Transfers the cluster's leadership to this member, and returns once it is the leader.
  ///
  /// @throws IllegalStateException if it is not running
  /// @throws EmbeddedException after 30 seconds, or if the calling thread is interrupted
  void becomeLeader();

  /// Transfers leadership, drains in-flight requests, and returns once the member's threads have
  /// exited and its files are closed. The member stays in its cluster. Subsequent calls have no
  /// effect.
  @Override
  void close();

  /// Configures and starts a [DurableMember]. Only the data directory is required. Setters throw
  /// [IllegalArgumentException] if their argument is invalid. Not thread-safe.
  interface Builder {
    /// Sets the directory for the member's data. If it already contains a member's data, that
    /// member resumes.
    Builder dataDirectory(Path directory);

    /// Sets the member's name, which must be unique in its cluster and appears in its thread names.
    /// Default: `kvorum`.
    Builder name(String name);

    /// Sets the URL that the member advertises to clients. The scheme must be `https` with TLS and
    /// `http` without. Port 0 selects a free port. Default: a free loopback port.
    Builder clientUrl(URI url);

    /// Sets the URL that the member advertises to its peers. The cluster records it, so it must not
    /// change across restarts. Port 0 selects a free port, which only suits a member that has no
    /// peers or never restarts. Any other port requires [#initialMembers] or [#join]. Default: its
    /// URL among the initial members, or else `localhost:2380`.
    Builder peerUrl(URI url);

    /// Sets the local address on which the member accepts clients, such as `0.0.0.0:2379` in a
    /// container. Neither its port nor that of the [#clientUrl] may be 0. Default: the host and
    /// port of that URL.
    Builder clientListenAddress(InetSocketAddress address);

    /// Like [#clientListenAddress], for peers and the [#peerUrl].
    Builder peerListenAddress(InetSocketAddress address);

    /// Lists the members that form a cluster, this one included, with the peer URL of each
    /// [name][#name]. Give all of them the same list, and start them concurrently.
    ///
    /// They form the cluster only when all of them are running with empty data directories. A
    /// member that has lost its data therefore waits for the others, and then replaces its former
    /// self, as with `--auto-replace`.
    ///
    /// Members that have [joined][#join] are not on the list. If they are down while all initial
    /// members are empty, only the `bootstrap-marker` [setting][#set] prevents a second cluster.
    Builder initialMembers(Map<String, URI> peerUrls);

    /// Makes a new member join the cluster that serves clients at `endpoints`, whose members can be
    /// embedded or standalone. Has no effect if the data directory is already initialized.
    Builder join(URI... endpoints);

    /// Requires mutual TLS from clients and peers. All three are PEM files, which are reloaded when
    /// they change.
    Builder tls(Path certificate, Path privateKey, Path trustedCas);

    /// Makes [#start] enable authentication with the user `root`, unless it is already enabled. A
    /// new cluster accepts unauthenticated clients for a moment before `start` returns. A member
    /// that [joins][#join] a cluster uses the password to authenticate instead.
    Builder rootPassword(String password);

    /// Lets the member listen beyond loopback without both [#tls] and a [#rootPassword], which
    /// [#start] otherwise rejects. Without TLS, anyone who can reach its ports controls the store.
    Builder allowInsecure();

    /// Compacts history that is older than `retention`, which must be positive. Default: one hour.
    /// To keep all history, [#set] `auto-compaction-retention` to `0`.
    Builder historyRetention(Duration retention);

    /// Sets a flag of `kvorum server`, as in `set("quota-backend-bytes", "1048576")`. It overrides
    /// whatever the other methods imply for that flag, so use those for the name and the client URL
    /// if the member is to report them. The flags for logging and `config-file` concern the
    /// process, and are rejected.
    ///
    /// @param name the flag's name. Case, dashes, dots, and underscores are ignored
    /// @param value the value, written as on the command line
    /// @throws IllegalArgumentException if the name is unknown or the value is malformed. [#start]
    ///   reports a value that is out of range or conflicts with another
    Builder set(String name, String value);

    /// Sets the listener that is called when the member has stopped because of a disk error, an
    /// internal error, or its removal from the cluster. By then, the member has released its ports
    /// and its data directory. The listener runs on a thread of its own, and may call
    /// [DurableMember#close]. By default, the failure is only logged.
    Builder onFailure(Consumer<Throwable> listener);

    /// Starts the member, and returns once it is serving clients. If this method throws, nothing is
    /// left running.
    ///
    /// There is no timeout: the member waits until its cluster is reachable and has a quorum, and
    /// after joining, until it has become a voter. Interrupt the calling thread to give up.
    ///
    /// @throws IllegalStateException if settings are missing or conflict
    /// @throws EmbeddedException if a port or the data directory is in use, the cluster rejects the
    ///   member, or the calling thread is interrupted
    DurableMember start();
  }
}
