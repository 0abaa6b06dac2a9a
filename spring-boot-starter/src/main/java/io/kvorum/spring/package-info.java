/// Spring Boot 4 support: a client from properties, imported configuration, service discovery, an
/// optional cluster among the application's instances, [io.kvorum.spring.LeaderOnly] methods,
/// Spring Integration's locks and leader events, health, metrics, traces, and `@ServiceConnection`
/// for `KvorumContainer`.
///
/// Start reading at [io.kvorum.spring.KvorumAutoConfiguration]. Configuration begins at
/// `ConfigImport`, and discovery at [io.kvorum.spring.KvorumDiscoveryAutoConfiguration].
///
/// The election has no default name, because two applications that shared one by accident would
/// starve each other. After a term, the transaction manager refuses the commits of its methods.
/// Turning the interrupt into an exception instead would miss a method that returns early, and the
/// transactions of the beans that it calls.
@NullMarked
package io.kvorum.spring;

import org.jspecify.annotations.NullMarked;
