/// The resolved, immutable configuration of a member, [io.kvorum.server.config.MemberConfig]. It is
/// created by [io.kvorum.server.KvorumServerBuilder].
@NullMarked
package io.kvorum.server.config;

import org.jspecify.annotations.NullMarked;
