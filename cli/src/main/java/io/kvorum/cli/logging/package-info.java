/// Log output: one JSON object per line, as etcd operators and tests expect, or tab-separated text
/// for humans.
///
/// All code logs through SLF4J; only this package depends on Logback. `LogSetup` configures it
/// once, before the member starts.
@NullMarked
package io.kvorum.cli.logging;

import org.jspecify.annotations.NullMarked;
