package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/// A server on a loopback port that gives every call a canned response. That is enough for
/// [CtlTraining] to load the client's classes, and costs far less than starting a member.
final class StubServer {
  private static final String HOST = "127.0.0.1";

  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor());

  private static final KeyValue KEY =
      KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("key")).setModRevision(2).build();

  /// The responses that give a command something to print. Other calls get one empty message.
  private static final Map<MethodDescriptor<?, ?>, List<Message>> RESPONSES =
      Map.of(
          KVGrpc.getRangeMethod(),
          List.of(RangeResponse.newBuilder().addKvs(KEY).build()),
          WatchGrpc.getWatchMethod(),
          List.of(
              WatchResponse.newBuilder().setCreated(true).build(),
              WatchResponse.newBuilder().addEvents(Event.newBuilder().setKv(KEY)).build()),
          ClusterGrpc.getMemberListMethod(),
          List.of(
              MemberListResponse.newBuilder()
                  .addMembers(Member.newBuilder().setName("n1"))
                  .build()));

  private StubServer() {}

  /// Starts a server that runs until the process exits, and returns its endpoint.
  static String start() throws IOException {
    NettyServerBuilder server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.ofLiteral(HOST), 0));
    for (ServiceDescriptor service : SERVICES) {
      ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(service);
      service.getMethods().forEach(method -> addStub(definition, method));
      server.addService(definition.build());
    }
    return HOST + ":" + server.build().start().getPort();
  }

  private static <ReqT, RespT> void addStub(
      ServerServiceDefinition.Builder service, MethodDescriptor<ReqT, RespT> method) {
    List<Message> responses = RESPONSES.getOrDefault(method, List.of(Empty.getDefaultInstance()));
    service.addMethod(
        method,
        (call, _) -> {
          call.sendHeaders(new Metadata());
          for (Message response : responses) {
            call.sendMessage(method.parseResponse(response.toByteString().newInput()));
          }
          if (method.getType().serverSendsOneMessage()) {
            call.close(Status.OK, new Metadata());
          }
          return new ServerCall.Listener<>() {};
        });
  }
}
