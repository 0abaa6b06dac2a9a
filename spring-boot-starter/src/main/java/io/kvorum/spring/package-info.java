/// Spring Boot auto-configuration: a [io.kvorum.client.KvorumClient] bean, an embedded cluster of
/// the application's instances, [io.kvorum.spring.LeaderOnly] methods, Spring Integration's locks
/// and leader events, health, metrics, and `@ServiceConnection` for `KvorumContainer`. Supports
/// Spring Boot 3.5 and 4.
///
/// Start reading at [io.kvorum.spring.KvorumAutoConfiguration].
///
/// The election has no default name, because two applications that shared one by accident would
/// starve each other. After a term, the transaction manager refuses the commits of its methods.
/// Turning the interrupt into an exception instead would miss a method that returns early, and the
/// transactions of the beans that it calls.
@NullMarked
package io.kvorum.spring;

import org.jspecify.annotations.NullMarked;
