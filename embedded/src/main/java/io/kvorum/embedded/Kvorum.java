package io.kvorum.embedded;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/// One or more Kvorum members that run in the current JVM and accept any etcd v3 client.
///
/// ```java
/// try (Kvorum kvorum = Kvorum.start()) {
///   use(kvorum.endpoints());
/// }
/// ```
///
/// By default, the cluster is *temporary*: it listens on free loopback ports, skips `fsync`, and
/// deletes its data when it is closed. Setting a [data directory][Builder#dataDirectory] starts a
/// single *durable* member instead, which is suitable for production.
///
/// Methods marked as faults simulate failures for tests. They require a temporary cluster, and
/// throw [IllegalStateException] on a durable member. Every method except [#close] throws
/// [IllegalStateException] after the cluster has been closed. Methods that wait for the cluster
/// throw [KvorumException] if they time out or the calling thread is interrupted.
///
/// All threads are daemon threads, so an open cluster does not keep the JVM alive. Instances are
/// thread-safe.
public interface Kvorum extends AutoCloseable {
  /// Starts a temporary single-member cluster, and returns once it is serving clients.
  ///
  /// @throws KvorumException if it cannot start
  static Kvorum start() {
    return builder().start();
  }

  /// Returns a builder for a temporary single-member cluster. The first call loads the server.
  ///
  /// @throws KvorumException if this Java version or platform is not supported
  static Builder builder() {
    return ServerClassLoader.newBuilder();
  }

  /// Returns the client URL of each of the [#members()], such as `http://127.0.0.1:40117`. The URLs
  /// include stopped members and never change.
  List<URI> endpoints();

  /// Returns the members in this JVM, whether they are running or not.
  List<Member> members();

  /// Returns the running member that is currently the leader. An [isolated][Member#isolate] member
  /// does not count, even if it still believes that it is the leader.
  ///
  /// @throws IllegalStateException if there is none; see [#awaitLeader]
  Member leader();

  /// Returns a running member that is not the leader, preferably one that is not isolated.
  ///
  /// @throws IllegalStateException if there is none
  Member follower();

  /// Waits up to 30 seconds until a member in this JVM is the leader and a quorum follows it.
  Member awaitLeader();

  /// Returns the PEM file that clients must trust as their CA. It contains the members' self-signed
  /// certificate, which is valid for `localhost`, `127.0.0.1`, and the host of the endpoints.
  ///
  /// @throws IllegalStateException unless the cluster was started with [Builder#tls()]
  Path caCertificate();

  /// Returns a client context that trusts the [#caCertificate()].
  ///
  /// @throws IllegalStateException unless the cluster was started with [Builder#tls()]
  SSLContext sslContext();

  /// Prepares a temporary cluster for the next test. Ends all faults, starts the stopped members,
  /// clears alarms, and deletes all keys, leases, and history. Authentication returns to its
  /// initial settings.
  ///
  /// The revision keeps increasing, unless the cluster has to start over because half of its
  /// members or more have been [wiped][Member#wipe], or because a client has changed its
  /// membership.
  void reset();

  /// Fault: applies the next write that any member receives, but fails the call with `UNAVAILABLE`
  /// instead of responding, so that the client cannot know the outcome. Closing the fault disarms
  /// it if no write has arrived.
  ///
  /// A write is a call that can change keys or leases: a put, a delete, a transaction that contains
  /// either, a lease grant or revocation, or a lock or election update. A write that fails by
  /// itself does not count. Each fault affects one call, so a client's retry succeeds.
  Fault loseNextResponse();

  /// Fault: expires a lease now, and returns once its keys have been deleted.
  ///
  /// @throws IllegalArgumentException if the lease does not exist
  void expireLease(long leaseId);

  /// Fault: compacts the history up to the current revision, and returns that revision.
  long compact();

  /// Fault: invalidates all auth tokens, so that clients must authenticate again.
  ///
  /// @throws IllegalStateException if authentication is disabled
  void invalidateTokens();

  /// Fault: raises the `NOSPACE` alarm, which rejects puts and lease grants until the fault is
  /// closed. Both raising and clearing the alarm require a quorum.
  Fault raiseNoSpace();

  /// Stops all members, and returns once their threads have exited and their files are closed.
  /// Subsequent calls have no effect.
  @Override
  void close();

  /// Configures and starts a [Kvorum]. Setters throw [IllegalArgumentException] if their argument
  /// is invalid. Not thread-safe.
  interface Builder {
    /// Sets the size of a temporary cluster, from 1 to 7. Default: 1.
    Builder members(int count);

    /// Makes a temporary cluster serve clients over TLS, with a generated [CA][#caCertificate()].
    Builder tls();

    /// Makes a durable member use mutual TLS for clients and peers. All three are PEM files, which
    /// are reloaded when they change.
    Builder tls(Path certificate, Path privateKey, Path trustedCas);

    /// Makes [#start] enable authentication with the user `root`, unless it is already enabled. A
    /// new cluster accepts unauthenticated clients for a moment before `start` returns. A member
    /// that [joins][#join] a cluster uses the password to authenticate instead.
    Builder rootPassword(String password);

    /// Starts a durable member that keeps its data in `directory`. If the directory already
    /// contains a member's data, that member resumes.
    Builder dataDirectory(Path directory);

    /// Sets the member's name, which must be unique in its cluster and appears in its thread names.
    /// The members of a larger temporary cluster add a number to it. Default: `kvorum`.
    Builder name(String name);

    /// Sets the URL at which clients reach a single member, and which it listens on. The scheme
    /// must be `https` with TLS and `http` without. Port 0 selects a free port. Default: a free
    /// loopback port.
    Builder clientUrl(URI url);

    /// Sets the URL at which other members reach a durable member, and which it listens on. The
    /// cluster records it, so it must not change across restarts. Port 0 selects a free port, which
    /// only suits a member that has no peers or never restarts. Any other port requires
    /// [#initialMembers] or [#join]. Default: its URL among the initial members, or else
    /// `localhost:2380`.
    Builder peerUrl(URI url);

    /// Lists the durable members that form a cluster, this one included, with the peer URL of each
    /// [name][#name]. Give all of them the same list, and start them concurrently.
    ///
    /// They form the cluster only when all of them are running with empty data directories. A
    /// member that has lost its data therefore waits for the others, and then replaces its former
    /// self, as with `--auto-replace`.
    ///
    /// Members that have [joined][#join] are not on the list. If they are down while all initial
    /// members are empty, only the `formation-record` [setting][#set] prevents a second cluster.
    Builder initialMembers(Map<String, URI> peerUrls);

    /// Makes a new durable member join the cluster that serves clients at `endpoints`, whose
    /// members can be embedded or standalone. Has no effect if the data directory is already
    /// initialized.
    Builder join(URI... endpoints);

    /// Automatically compacts history that is older than `retention`. Default: never.
    Builder historyRetention(Duration retention);

    /// Sets a flag of `kvorum server` on every member, as in `set("quota-backend-bytes",
    /// "1048576")`. It overrides whatever the other methods imply for that flag, so use those for
    /// the name, the data directory, the URLs, and TLS if [Member] is to report them. The flags for
    /// logging and `config-file` concern the process, and are rejected.
    ///
    /// @param name the flag's name, without dashes in front
    /// @param value the value, written as on the command line
    /// @throws IllegalArgumentException if the name is unknown or the value is malformed. [#start]
    ///   reports a value that is out of range or conflicts with another
    Builder set(String name, String value);

    /// Sets the listener that is called when a member has stopped because of a disk error, an
    /// internal error, or its removal from the cluster. By then, the member has released its ports
    /// and its data directory. The listener runs on a thread of its own, and may call
    /// [Kvorum#close]. By default, the failure is only logged.
    Builder onFailure(Consumer<Throwable> listener);

    /// Starts the members, and returns once all of them are serving clients. If this method throws,
    /// nothing is left running.
    ///
    /// There is no timeout: a durable member waits until its cluster is reachable and has a quorum,
    /// and after joining, until it has become a voter. Interrupt the calling thread to give up.
    ///
    /// @throws IllegalStateException if settings conflict
    /// @throws KvorumException if a port or the data directory is in use, the cluster rejects the
    ///   member, or the calling thread is interrupted
    Kvorum start();
  }
}
