/// Service discovery for gRPC channels. Start with
/// [io.kvorum.client.grpc.KvorumNameResolverProvider].
///
/// This package uses only the client's public API and the application's own version of gRPC.
@NullMarked
package io.kvorum.client.grpc;

import org.jspecify.annotations.NullMarked;
