/// The server's settings. Start at [io.kvorum.server.config.Settings], the table that defines them.
/// [io.kvorum.server.config.SettingValues] collects the values that were given, and
/// [io.kvorum.server.config.MemberConfig] is the validated result. Nothing here has a thread.
@NullMarked
package io.kvorum.server.config;

import org.jspecify.annotations.NullMarked;
