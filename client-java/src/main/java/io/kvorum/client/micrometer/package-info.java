/// Publishes a client's metrics to Micrometer. An application that uses this package must depend on
/// `io.micrometer:micrometer-core` itself.
@NullMarked
package io.kvorum.client.micrometer;

import org.jspecify.annotations.NullMarked;
