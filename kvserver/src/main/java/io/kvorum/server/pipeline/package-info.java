/// Request processing shared by all gRPC services: decoding, authentication, authorization, tracing
/// and error mapping.
///
/// [ClientServices] installs the interceptors, and lists them in order. [ServiceContext] holds the
/// services' shared dependencies. A service submits commands through [WriteExecutor], waits for
/// linearizable reads with [ReadIndexBarrier], reads the store through [AccessControl], and
/// responds through [Reply]. [GrpcErrors] maps every failure to etcd's status code and message.
///
/// A write passes through [KeySizeLimiter], [WriteAuthorizer], [WriteAdmissionController], which
/// holds it in a fair queue if too much is in flight, and [QuotaEnforcer], which reserves its
/// storage.
///
/// Calls run on the event loops of their connections, which must never block. Slow work, such as
/// decompression or a read from disk, goes to one of the [ServiceContext.Pools].
///
/// It builds on the packages `admission`, which accounts for memory and shares resources among
/// clients, `rpc`, which has the rules for each RPC, and `audit`.
@NullMarked
package io.kvorum.server.pipeline;

import org.jspecify.annotations.NullMarked;
