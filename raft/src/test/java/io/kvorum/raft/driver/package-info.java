/// A JSON driver for external test suites: a process that hosts any number of cores, reads JSON
/// lines, and prints one reply per request. `README.md` in this directory describes the requests.
///
/// Start reading at [io.kvorum.raft.driver.RaftDriver].
@NullMarked
package io.kvorum.raft.driver;

import org.jspecify.annotations.NullMarked;
