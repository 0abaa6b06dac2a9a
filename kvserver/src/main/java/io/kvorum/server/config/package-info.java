/// The server's settings. Start at [io.kvorum.server.config.Settings], the table that defines them.
/// [io.kvorum.server.config.SettingValues] collects the values that were given, and
/// [io.kvorum.server.config.MemberConfig] is the validated result. Nothing here has a thread.
///
/// Members of different releases compare the descriptions of their settings (decision 31), so a
/// release must not change how an existing value is described. A new default takes effect with the
/// first upgraded member that prunes the archive. If it retains less, its upgrade step must come
/// before the upgrade.
@NullMarked
package io.kvorum.server.config;

import org.jspecify.annotations.NullMarked;
