/// Writes log lines: one JSON object per line, as etcd's operators and tests expect, or text
/// separated by tabs for people.
///
/// All code logs through SLF4J, and only this package uses Logback.
/// [io.kvorum.cli.logging.LogSetup] sets it up once, before a member starts.
@NullMarked
package io.kvorum.cli.logging;

import org.jspecify.annotations.NullMarked;
