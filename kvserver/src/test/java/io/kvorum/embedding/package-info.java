/// Tests members embedded in an application, using only the public API.
@NullMarked
package io.kvorum.embedding;

import org.jspecify.annotations.NullMarked;
