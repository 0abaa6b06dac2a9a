/// `kvorum --help`, and the response to a command that the launcher does not know.
@NullMarked
package io.kvorum.cli.help;

import org.jspecify.annotations.NullMarked;
