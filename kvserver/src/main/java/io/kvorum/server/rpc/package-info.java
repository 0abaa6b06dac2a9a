/// Request processing shared by all gRPC services: decoding, authentication, authorization, tracing
/// and error mapping.
///
/// [ClientServices] installs the interceptors, and [ServiceContext] holds the services' shared
/// dependencies. A service submits commands through [WriteExecutor], waits for linearizable reads
/// with [ReadIndexBarrier], and reads the store through [AccessControl]. [GrpcErrors] maps every
/// failure to etcd's status code and message. Everything runs on event loops and never blocks.
@NullMarked
package io.kvorum.server.rpc;

import org.jspecify.annotations.NullMarked;
