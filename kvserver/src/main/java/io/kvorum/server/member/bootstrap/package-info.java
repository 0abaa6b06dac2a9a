/// Cluster bootstrap for a new member: from the initial cluster setting, DNS SRV records, a
/// discovery service, or by joining a running cluster. Start at [Bootstrapper]. All operations
/// block and run on the thread that starts the member.
@NullMarked
package io.kvorum.server.member.bootstrap;

import org.jspecify.annotations.NullMarked;
