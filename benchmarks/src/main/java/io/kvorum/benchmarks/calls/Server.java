package io.kvorum.benchmarks.calls;

import com.google.protobuf.ByteString;
import io.kvorum.benchmarks.calls.Row.Side;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// The connections to one running member.
final class Server implements AutoCloseable {
  private static final int CONNECTIONS = 4;
  private static final int FILLING_WRITERS = 128;

  final long pid;
  final int port;
  private final List<GrpcClient> plaintext;
  private final List<GrpcClient> encrypted;
  private final Client gateway;
  private volatile List<GrpcClient> authenticated = List.of();

  Server(long pid, int port, int tlsPort, SslContext tls) {
    this.pid = pid;
    this.port = port;
    this.plaintext =
        Stream.generate(() -> GrpcClient.connect(port, Optional.empty()))
            .limit(CONNECTIONS)
            .toList();
    this.encrypted =
        Stream.generate(() -> GrpcClient.connect(tlsPort, Optional.of(tls)))
            .limit(CONNECTIONS)
            .toList();
    this.gateway = new GatewayClient("http://127.0.0.1:" + port);
  }

  GrpcClient client() {
    return plaintext.getFirst();
  }

  long revision() {
    return client()
        .call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
        .parse()
        .getHeader()
        .getRevision();
  }

  /// Writes one key until the store has this revision.
  void advanceTo(long revision) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("filler")).build();
    AtomicLong missing = new AtomicLong(revision - revision());
    try (ExecutorService writers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < FILLING_WRITERS; i++) {
        writers.execute(() -> {
          while (missing.getAndDecrement() > 0) {
            client().call(KVGrpc.getPutMethod(), put);
          }
        });
      }
    }
  }

  Side overGrpc(Call call) {
    return new Side(
        pid, (client, random) -> call.overGrpc().run(plaintext.get(client % CONNECTIONS), random));
  }

  /// Runs only while authentication is enabled.
  Side overTls(Call call) {
    return new Side(
        pid,
        (client, random) -> call.overGrpc().run(authenticated.get(client % CONNECTIONS), random));
  }

  Side overGateway(Call call) {
    return new Side(pid, (_, random) -> call.overAnyInterface().orElseThrow().run(gateway, random));
  }

  void enableAuth() {
    Accounts.enable(client());
    authenticated =
        encrypted.stream().map(client -> Accounts.authenticate(client, Accounts.USER)).toList();
  }

  void disableAuth() {
    Accounts.disable(client());
  }

  @Override
  public void close() {
    plaintext.forEach(GrpcClient::close);
    encrypted.forEach(GrpcClient::close);
  }
}
