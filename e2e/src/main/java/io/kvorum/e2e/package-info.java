/// Starts real server processes for tests: the packaged Kvorum, or an etcd to compare it with. They
/// use free ports of this machine, and only processes that a test has started are ended.
///
/// Start reading at [io.kvorum.e2e.ServerProcess]. The tests of this module run in the phase
/// `integration-test`, because they need the packaged server.
@NullMarked
package io.kvorum.e2e;

import org.jspecify.annotations.NullMarked;
