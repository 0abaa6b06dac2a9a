/// Request processing shared by all gRPC services: decoding, authentication, authorization, tracing
/// and error mapping.
///
/// [ClientServices] installs the interceptors, and [ServiceContext] holds the services' shared
/// dependencies. A service submits commands through [WriteExecutor], waits for linearizable reads
/// with [ReadIndexBarrier], and reads the store through [AccessControl]. [GrpcErrors] maps every
/// failure to etcd's status code and message. Everything runs on event loops and never blocks.
///
/// A write passes through [WriteAuthorizer], [WriteAdmissionController], which holds it in a fair
/// queue if too much is in flight, and [QuotaEnforcer], which reserves its storage.
@NullMarked
package io.kvorum.server.pipeline;

import org.jspecify.annotations.NullMarked;
