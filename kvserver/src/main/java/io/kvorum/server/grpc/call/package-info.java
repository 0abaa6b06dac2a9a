/// The checks that every gRPC call passes, and the classes through which the services propose
/// commands and run linearizable reads.
///
/// [ClientServices] wraps each service in three layers: [CallCounting] counts the call,
/// [CallChecks] checks its metadata and records its [Caller], and [RequestDecoding] decodes its
/// requests within the limits. A service answers a unary call through a [Reply]. [Writes] proposes
/// commands, which pass [WriteAuthorization] and [WriteAdmission] on their way to the log.
/// [ConfirmedReads] runs reads once they are linearizable.
///
/// [AccessControl] finds out which user makes a call, and judges what he wants to see.
/// [StreamReader] does that for streams that last.
///
/// [GrpcErrors] maps failures to etcd's error texts, and [ResponseHeaders] fills the response
/// headers.
@NullMarked
package io.kvorum.server.grpc.call;

import org.jspecify.annotations.NullMarked;
