/// Runs Kvorum in an application's tests. Requires Java 17 and a Docker daemon.
///
/// Start with [io.kvorum.testkit.KvorumContainer].
@NullMarked
package io.kvorum.testkit;

import org.jspecify.annotations.NullMarked;
