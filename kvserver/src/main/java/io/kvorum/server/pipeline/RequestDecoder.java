package io.kvorum.server.pipeline;

import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.pipeline.RequestMarshaller.Decoded;
import io.kvorum.server.response.ResponseStream;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.net.EventLoops;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/// Wraps a service so that its requests are decoded by [RequestMarshaller]. An oversized, too
/// deeply nested or malformed message never reaches the handler, and the client gets etcd's status
/// instead of a stream reset.
///
/// Each call then passes through [CallAdmission], which an [AuditedCall] observes if the audit log
/// is enabled.
///
/// The transport's message size limit must be higher than this class's. Otherwise the transport
/// rejects the message first, with a different error.
final class RequestDecoder {

  /// The limit for the services that gRPC's library implements. Reflection retains a request,
  /// outside any budget, until the client reads the response. Health checks echo an unknown
  /// service's name in the trailers, which flow control does not limit.
  private static final int MAX_BUILT_IN_REQUEST_BYTES = 2 << 10;

  private static final String GZIP = "gzip";
  private static final Metadata.Key<String> ENCODING =
      Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> ACCEPT_ENCODING =
      Metadata.Key.of("grpc-accept-encoding", Metadata.ASCII_STRING_MARSHALLER);

  private final RpcTable rpcs;
  private final int maxRequestBytes;
  private final AccessControl access;
  private final Executor decompressionExecutor;
  private final EventLoops loops;
  private final Optional<AuditLog> auditLog;

  /// @param decompressionExecutor decompresses requests, and compresses their large responses
  RequestDecoder(
      RpcTable rpcs,
      int maxRequestBytes,
      AccessControl access,
      Executor decompressionExecutor,
      EventLoops loops,
      Optional<AuditLog> auditLog) {
    this.rpcs = rpcs;
    this.auditLog = auditLog;
    this.decompressionExecutor = decompressionExecutor;
    this.loops = loops;
    this.maxRequestBytes = maxRequestBytes;
    this.access = access;
  }

  ServerServiceDefinition wrap(ServerServiceDefinition service) {
    ServiceDescriptor original = service.getServiceDescriptor();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(original.getName())
            .setSchemaDescriptor(original.getSchemaDescriptor());
    var methods = service.getMethods().stream().map(this::wrap).toList();
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder wrapped = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(wrapped::addMethod);
    return wrapped.build();
  }

  private <ReqT, RespT> ServerMethodDefinition<Decoded<ReqT>, RespT> wrap(
      ServerMethodDefinition<ReqT, RespT> method) {
    MethodDescriptor<ReqT, RespT> original = method.getMethodDescriptor();
    MethodDescriptor<Decoded<ReqT>, RespT> wrapped =
        original.toBuilder(marshaller(original), original.getResponseMarshaller()).build();
    RpcTable.Row row = rpcs.row(original);
    ServerCallHandler<Decoded<ReqT>, RespT> decoding =
        new CallAdmission<>(original, method.getServerCallHandler(), row, access);
    ServerCallHandler<Decoded<ReqT>, RespT> callHandler =
        auditLog.map(log -> AuditedCall.intercept(decoding, row, log, access)).orElse(decoding);
    return ServerMethodDefinition.create(
        wrapped,
        (call, headers) -> {
          if (wantsGzip(headers) && ResponseStream.current().tryCompress(decompressionExecutor)) {
            call.setCompression(GZIP);
          }
          return new InflatingListener<>(
              callHandler.startCall(call, headers), decompressionExecutor, loops);
        });
  }

  /// As in etcd, a response is compressed if its request is. grpc-java does that only for a client
  /// that also lists the encoding as accepted.
  private static boolean wantsGzip(Metadata headers) {
    return GZIP.equals(headers.get(ENCODING))
        && Stream.of(Objects.requireNonNullElse(headers.get(ACCEPT_ENCODING), "").split(",", -1))
            .anyMatch(encoding -> encoding.strip().equals(GZIP));
  }

  /// Creates the request marshaller for a generated method. The casts are safe because its requests
  /// are always protobuf messages.
  @SuppressWarnings("unchecked")
  private <ReqT> MethodDescriptor.Marshaller<Decoded<ReqT>> marshaller(
      MethodDescriptor<ReqT, ?> method) {
    var prototypeMarshaller =
        (MethodDescriptor.PrototypeMarshaller<ReqT>) method.getRequestMarshaller();
    if (!(prototypeMarshaller.getMessagePrototype() instanceof Message prototype)) {
      throw new IllegalArgumentException(method + " is not a protobuf method");
    }
    boolean isBuiltIn = method.getFullMethodName().startsWith("grpc.");
    int maxBytes = isBuiltIn ? MAX_BUILT_IN_REQUEST_BYTES : maxRequestBytes;
    return (MethodDescriptor.Marshaller<Decoded<ReqT>>)
        (MethodDescriptor.Marshaller<?>) new RequestMarshaller(prototype, maxBytes);
  }
}
