/// Reports startup steps that take unusually long.
@NullMarked
package io.kvorum.server.logging;

import org.jspecify.annotations.NullMarked;
