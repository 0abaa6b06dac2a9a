/// The server's settings. Start at [io.kvorum.server.member.config.Settings], the table that
/// defines them. [io.kvorum.server.member.config.SettingValues] collects the values that were
/// given, and [io.kvorum.server.member.config.MemberConfig] is the validated result. Nothing here
/// has a thread.
@NullMarked
package io.kvorum.server.member.config;

import org.jspecify.annotations.NullMarked;
