/// The client port: one listening socket for gRPC, HTTP/1.1 and plain HTTP/2 requests. Start at
/// `ClientPort`.
///
/// This is the only package that relies on more than grpc-java promises. An upgrade can break that
/// without a compile error, so each case has a test:
///
/// | What | Why | Test |
/// |---|---|---|
/// | `HttpProtocolNegotiator` is an internal negotiator, and `Http2FrameRouter` sees each frame first | One port serves HTTP too, and a large request gets credit only once it has memory | `ClientPortContractIT` |
/// | `CallStreamTracer` runs while the headers are being read | Nothing else leads from a call to its HTTP/2 stream | `DirectResponseIT` |
/// | `DataWriter` writes DATA frames past grpc-java, and `AnnouncingCall` hides that a method is unary | grpc-java accepts only whole messages | `DirectResponseIT` |
/// | `GrpcStream` ends a call by telling grpc-java that the client has reset it | A status would queue behind the unread response | `SlowClientsIT` |
/// | `KeepAlivePinger` pings past grpc-java, and `GrpcStream` resets a stream that ends before its request | grpc-java cancels the streams of a silent client, and leaves such a stream open | `EarlyEndIT` |
/// | `WriteYieldHandler` takes over the refills of Netty's HTTP/2 handler | A fast reader would keep the event loop | `WriteYieldHandlerTest` |
/// | `DeferredGzipDecompressor` does not decompress | grpc-java would do so on the event loop | `ClientAdmissionIT` |
/// | `RawMetadata` uses an internal key | etcd rejects headers that are not UTF-8 | `CallValidationInterceptorTest` |
///
/// All per-connection state is confined to the connection's event loop.
@NullMarked
package io.kvorum.server.transport.grpc;

import org.jspecify.annotations.NullMarked;
