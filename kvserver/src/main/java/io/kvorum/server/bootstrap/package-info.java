/// Finds the cluster of a new member: from the initial cluster setting, DNS SRV records, a
/// discovery service, or by joining a running cluster. Start at [Bootstrapper]. Everything here
/// blocks, and runs on the thread that starts the member.
@NullMarked
package io.kvorum.server.bootstrap;

import org.jspecify.annotations.NullMarked;
