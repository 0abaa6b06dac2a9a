/// Routes the server's logs to the application's [System.Logger], and keeps each member's most
/// recent lines. Start at [io.kvorum.embedded.runtime.logging.ForwardingLogger]. Internal.
@NullMarked
package io.kvorum.embedded.runtime.logging;

import org.jspecify.annotations.NullMarked;
