/// Lists the [Features] that the program adds to the server.
@NullMarked
package io.kvorum.cli.features;

import org.jspecify.annotations.NullMarked;
