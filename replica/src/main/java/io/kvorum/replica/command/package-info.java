/// Types shared by all commands: their log encoding ([CommandCodec]), their properties
/// ([CommandTraits]) and their results ([ApplyResult], [Rejection]). All classes are immutable or
/// stateless.
@NullMarked
package io.kvorum.replica.command;

import org.jspecify.annotations.NullMarked;
