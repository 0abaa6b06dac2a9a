/// The types that all commands share: their encoding in the log ([CommandCodec]), their properties
/// ([CommandTraits]) and their results ([ApplyResult], [Rejection]). Everything here is immutable
/// or stateless.
@NullMarked
package io.kvorum.replica.command;

import org.jspecify.annotations.NullMarked;
