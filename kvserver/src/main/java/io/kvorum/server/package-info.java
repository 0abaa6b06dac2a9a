/// Builds, starts and stops one member of a cluster.
///
/// [io.kvorum.server.Member] builds all parts in order, so read it first. Each package below holds
/// one capability and does not depend on this one.
///
/// Other programs can run members as well. This example starts a member and closes it when it has
/// failed or was removed from its cluster:
///
/// ```java
/// List<String> flags = List.of("--name=a", "--data-dir=/var/lib/a");
/// if (ServerFlags.parse(flags, Map.of(), ServerFlags::defaultHost)
///     instanceof CommandLine.Run(MemberConfig config, _)) {
///   CompletableFuture<Void> end = new CompletableFuture<>();
///   try (Member _ = Member.start(config, end::completeExceptionally, () -> end.complete(null))) {
///     end.join();
///   }
/// }
/// ```
@NullMarked
package io.kvorum.server;

import org.jspecify.annotations.NullMarked;
