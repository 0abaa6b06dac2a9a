/// Translates etcd's flags, environment variables, and configuration file into a
/// [io.kvorum.server.KvorumServerBuilder].
///
/// Start at [io.kvorum.cli.config.ServerFlags]. It parses the arguments with `GoFlagParser`, merges
/// in `Environment` or reads `ConfigFile`, and passes the resulting `FlagValues` to
/// `BuilderConfigurer`. `FlagTable` lists the flags. Decision record 6 explains why they are not
/// parsed by a library.
@NullMarked
package io.kvorum.cli.config;

import org.jspecify.annotations.NullMarked;
