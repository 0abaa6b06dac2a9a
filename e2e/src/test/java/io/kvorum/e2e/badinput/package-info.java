/// Tests a real server with bad requests, bad connections, clients that never read, and data
/// directories that it cannot use. The server must refuse with the documented texts, stay within
/// its memory limits, and lose no data.
@NullMarked
package io.kvorum.e2e.badinput;

import org.jspecify.annotations.NullMarked;
