/// Spring Boot auto-configuration: a [io.kvorum.client.KvorumClient] bean, an embedded cluster of
/// the application's instances, [io.kvorum.spring.LeaderOnly] methods, Spring Integration's locks
/// and leader events, health, metrics, and `@ServiceConnection` for `KvorumContainer`. Supports
/// Spring Boot 3.5 and 4.
///
/// Start reading at [io.kvorum.spring.KvorumAutoConfiguration].
@NullMarked
package io.kvorum.spring;

import org.jspecify.annotations.NullMarked;
