/// Reads etcd's flags, environment variables, and configuration file into
/// [io.kvorum.server.config.SettingValues].
///
/// Start at [io.kvorum.cli.config.ServerFlags]. It parses the arguments with `GoFlagParser`, and
/// merges in `Environment` or reads `ConfigFile`. The flags themselves are defined in
/// [io.kvorum.server.config.Settings]. Decision record 2 explains why they are not parsed by a
/// library, and record 33 which mistakes stop the start.
@NullMarked
package io.kvorum.cli.config;

import org.jspecify.annotations.NullMarked;
