/// Runs Kvorum in an application's tests. Requires Java 17 and a Docker daemon.
///
/// Start with [io.kvorum.testcontainers.KvorumContainer].
@NullMarked
package io.kvorum.testcontainers;

import org.jspecify.annotations.NullMarked;
