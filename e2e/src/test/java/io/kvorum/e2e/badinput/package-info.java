/// Tests a real server with invalid requests, broken connections, clients that never read, and
/// unusable data directories. The server must return the documented errors, stay within its memory
/// limits, and lose no data.
@NullMarked
package io.kvorum.e2e.badinput;

import org.jspecify.annotations.NullMarked;
