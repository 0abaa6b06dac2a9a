/// Reads etcd's flags, environment variables, and configuration file into
/// [io.kvorum.server.config.SettingValues].
///
/// Start at [io.kvorum.cli.config.ServerFlags]. It parses the arguments with `GoFlagParser`, and
/// merges in `Environment` or reads `ConfigFile`. The flags themselves are defined in
/// [io.kvorum.server.config.Settings]. Decision record 2 explains why they are not parsed by a
/// library. Whatever they ignore becomes a `Doubt`, which stops the start if it has an `Effect` on
/// the data (decision 33).
///
/// The environment is weaker evidence than a flag or a file, because images, unit files, and
/// scripts share it. An ignored variable therefore counts only where no flag or file has chosen a
/// value.
///
/// In the file, Kvorum's own durations have units. etcd's stay in nanoseconds, because programs
/// such as k3s generate them.
@NullMarked
package io.kvorum.cli.config;

import org.jspecify.annotations.NullMarked;
