/// Spring Boot auto-configuration for the Java client: a [io.kvorum.client.KvorumClient] bean, a
/// health indicator, and `@ServiceConnection` for `KvorumContainer`. Supports Spring Boot 3.5 and
/// 4.
///
/// Start reading at [io.kvorum.spring.KvorumAutoConfiguration].
@NullMarked
package io.kvorum.spring;

import org.jspecify.annotations.NullMarked;
