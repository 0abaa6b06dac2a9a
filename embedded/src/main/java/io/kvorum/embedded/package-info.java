/// Runs Kvorum inside the current JVM, for tests or as part of an application. Requires Java 21.
///
/// [io.kvorum.embedded.DurableMember] is for production, and [io.kvorum.embedded.TestCluster] is a
/// temporary cluster with faults. This package is the entire API, and it uses only JDK types. Its
/// implementation, the server, and the server's libraries live in a private class loader (decision
/// 23).
@NullMarked
package io.kvorum.embedded;

import org.jspecify.annotations.NullMarked;
