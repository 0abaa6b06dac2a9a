/// Authentication and authorization of gRPC calls.
@NullMarked
package io.kvorum.server.auth;

import org.jspecify.annotations.NullMarked;
