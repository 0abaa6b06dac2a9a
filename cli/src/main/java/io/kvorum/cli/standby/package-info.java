/// `kvorum promote`, which makes a standby the primary.
@NullMarked
package io.kvorum.cli.standby;

import org.jspecify.annotations.NullMarked;
