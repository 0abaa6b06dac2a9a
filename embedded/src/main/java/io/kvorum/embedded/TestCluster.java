package io.kvorum.embedded;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/// A temporary cluster for tests, which runs in the current JVM and accepts any etcd v3 client.
///
/// ```java
/// try (TestCluster kvorum = TestCluster.start()) {
///   use(kvorum.endpoints());
/// }
/// ```
///
/// The cluster listens on free loopback ports, skips `fsync`, and deletes its data when it is
/// closed. In production, use a [DurableMember] instead.
///
/// Methods marked as faults simulate failures. Every method except [#close] throws
/// [IllegalStateException] after the cluster has been closed. Methods that wait for the cluster
/// throw [EmbeddedException] if they time out or the calling thread is interrupted.
///
/// All threads are daemon threads, so an open cluster does not keep the JVM alive. It then leaves
/// its directory, `kvorum-*` in `java.io.tmpdir`, behind. Instances are thread-safe.
public interface TestCluster extends AutoCloseable {
  /// Starts a temporary single-member cluster, and returns once it is serving clients.
  ///
  /// @throws EmbeddedException if it cannot start
  static TestCluster start() {
    return builder().start();
  }

  /// Returns a builder for a temporary single-member cluster. The first call loads the server.
  ///
  /// @throws EmbeddedException if this Java version or platform is not supported
  static Builder builder() {
    return ServerClassLoader.newBuilder("TemporaryClusterBuilder", Builder.class);
  }

  /// Returns the client URL of each of the [#members()], such as `http://127.0.0.1:40117`. The URLs
  /// include stopped members and never change.
  List<URI> endpoints();

  /// Returns the members in this JVM, whether they are running or not.
  List<TestMember> members();

  /// Returns the running member that is currently the leader. An [isolated][TestMember#isolate]
  /// member does not count, even if it still believes that it is the leader.
  ///
  /// @throws IllegalStateException if there is none; see [#awaitLeader]
  TestMember leader();

  /// Returns a running member that is not the leader, preferably one that is not isolated.
  ///
  /// @throws IllegalStateException if there is none
  TestMember follower();

  /// Waits up to 30 seconds until a member in this JVM is the leader and a quorum follows it.
  TestMember awaitLeader();

  /// Returns the PEM file of the CA that clients must trust. The members' certificate is valid for
  /// `localhost`, `127.0.0.1`, and the host of the endpoints.
  ///
  /// @throws IllegalStateException unless the cluster was started with [Builder#tls()]
  Path caCertificate();

  /// Returns a client context that trusts the [#caCertificate()].
  ///
  /// @throws IllegalStateException unless the cluster was started with [Builder#tls()]
  SSLContext sslContext();

  /// Returns a certificate from the cluster's CA. With [Builder#clientCertificates], it also
  /// authenticates the user `commonName`. The same name always has the same files.
  ///
  /// @throws IllegalStateException unless the cluster was started with [Builder#tls()]
  TestCertificate clientCertificate(String commonName);

  /// Fault: replaces the CA at once. Overwrites the [#caCertificate()] and every [client
  /// certificate][#clientCertificate], and restarts the running members one at a time. A client is
  /// cut off until it has reloaded its files. [#reset] does not undo this.
  ///
  /// @throws IllegalStateException unless the cluster was started with [Builder#tls()]
  void rotateCa();

  /// Adds a user without any permission. [#reset] deletes it.
  ///
  /// @throws IllegalArgumentException if the name is empty or taken, or the password is empty or
  ///   has more than 72 bytes
  /// @throws IllegalStateException if authentication is disabled
  TestUser addUser(String name, String password);

  /// Saves the keys, leases, and users, as `kvorum ctl snapshot save` does. The file is deleted
  /// when the cluster is closed.
  Path backup();

  /// Fault: stops all members, restores them from a backup as `kvorum snapshot restore` does, and
  /// returns once they are serving clients on the same ports. The revision jumps ahead, and the
  /// history is compacted there.
  ///
  /// @throws EmbeddedException if the file is not a backup, in which case nothing has changed
  void restore(Path backup);

  /// Prepares the cluster for the next test. Ends all faults, starts the stopped members, clears
  /// alarms, and deletes all keys, leases, and history. Authentication returns to its initial
  /// settings.
  ///
  /// The revision keeps increasing, unless the cluster has to start over because half of its
  /// members or more have been [wiped][TestMember#wipe], or because a client has changed its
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

  /// Fault: expires a lease now, and returns once its keys have been deleted. The Java client's
  /// permits and registrations report the IDs of their leases. A key with a TTL reports none, so
  /// delete it instead.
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

  /// Configures and starts a [TestCluster]. Setters throw [IllegalArgumentException] if their
  /// argument is invalid. Not thread-safe.
  interface Builder {
    /// Sets the size of the cluster, from 1 to 7. Default: 1.
    Builder members(int count);

    /// Makes the cluster serve clients over TLS, with a generated [CA][#caCertificate()].
    Builder tls();

    /// Like [#tls], but also requires a [certificate][#clientCertificate] of every client.
    Builder clientCertificates();

    /// Makes [#start] enable authentication with the user `root`.
    Builder rootPassword(String password);

    /// Sets the member's name, which appears in its thread names. The members of a larger cluster
    /// add a number to it. Default: `kvorum`.
    Builder name(String name);

    /// Sets the URL at which clients reach a single member, and which it listens on. The scheme
    /// must be `https` with TLS and `http` without. Port 0 selects a free port. Default: a free
    /// loopback port.
    Builder clientUrl(URI url);

    /// Sets a flag of `kvorum server` on every member, as in `set("quota-backend-bytes",
    /// "1048576")`. It overrides whatever the other methods imply for that flag, so use those for
    /// the name, the URL, and TLS if [TestMember] is to report them. The flags for logging and
    /// `config-file` concern the process, and are rejected.
    ///
    /// @param name the flag's name. Case, dashes, dots, and underscores are ignored
    /// @param value the value, written as on the command line
    /// @throws IllegalArgumentException if the name is unknown or the value is malformed. [#start]
    ///   reports a value that is out of range or conflicts with another
    Builder set(String name, String value);

    /// Sets the listener that is called when a member has stopped because of a disk error, an
    /// internal error, or its removal from the cluster. By then, the member has released its ports
    /// and its data directory. The listener runs on a thread of its own, and may call
    /// [TestCluster#close]. By default, the failure is only logged.
    Builder onFailure(Consumer<Throwable> listener);

    /// Starts the members, and returns once all of them are serving clients. If this method throws,
    /// nothing is left running.
    ///
    /// @throws IllegalStateException if settings conflict
    /// @throws EmbeddedException if the port is in use, or the calling thread is interrupted
    TestCluster start();
  }
}
