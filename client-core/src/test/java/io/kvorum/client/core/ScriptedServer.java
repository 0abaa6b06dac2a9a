package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseRevokeResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/// A loopback server scripted by the test. Unary calls fail with the statuses in `failures` and
/// succeed once it is empty. Streams are handed to the test.
final class ScriptedServer implements AutoCloseable {
  static final long WAIT_SECONDS = 20;

  /// The ID of every granted lease.
  static final long LEASE = 0xabc;

  /// The statuses to fail the next unary calls with.
  final ConcurrentLinkedQueue<Status> failures = new ConcurrentLinkedQueue<>();

  /// All unary requests, in order.
  final List<Object> received = new CopyOnWriteArrayList<>();

  /// The `hasleader` header of each call, or "none".
  final List<String> hasLeader = new CopyOnWriteArrayList<>();

  final List<String> traceParents = new CopyOnWriteArrayList<>();

  /// The client certificate of each TLS call that presented one.
  final List<Certificate> clientCertificates = new CopyOnWriteArrayList<>();

  final BlockingQueue<Stream<WatchRequest, WatchResponse>> watches = new LinkedBlockingQueue<>();
  final BlockingQueue<Stream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> keepAlives =
      new LinkedBlockingQueue<>();

  volatile RangeResponse rangeResponse = RangeResponse.newBuilder().setCount(7).build();
  volatile TxnResponse txnResponse = TxnResponse.newBuilder().setSucceeded(true).build();

  /// If set, unary calls get no response.
  volatile boolean isUnresponsive;

  /// If set, the server closes its connections on receiving a unary call.
  volatile boolean dropsConnections;

  private final Server server;

  ScriptedServer() throws IOException {
    this(0);
  }

  ScriptedServer(int port) throws IOException {
    this(builderForPort(port, InsecureServerCredentials.create()));
  }

  ScriptedServer(NettyServerBuilder settings) throws IOException {
    server =
        settings
            .intercept(new HeaderInterceptor())
            .addService(new FakeKvService())
            .addService(new FakeWatchService())
            .addService(new FakeLeaseService())
            .build()
            .start();
  }

  static NettyServerBuilder builderForPort(int port, ServerCredentials credentials) {
    return NettyServerBuilder.forAddress(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), port), credentials);
  }

  /// Starts a server on a port just released by another. The port can take a moment to become free.
  static ScriptedServer startOnPort(int port) throws IOException, InterruptedException {
    return startOnPort(port, InsecureServerCredentials.create());
  }

  static ScriptedServer startOnPort(int port, ServerCredentials credentials)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
    while (true) {
      try {
        return new ScriptedServer(builderForPort(port, credentials));
      } catch (IOException e) {
        if (System.nanoTime() > deadline) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(1);
      }
    }
  }

  /// The server side of a stream.
  record Stream<ReqT, R>(BlockingQueue<ReqT> requests, StreamObserver<R> responses) {
    ReqT next() throws InterruptedException {
      return take(requests);
    }
  }

  static <T> T take(BlockingQueue<T> queue) throws InterruptedException {
    T taken = queue.poll(WAIT_SECONDS, TimeUnit.SECONDS);
    assertThat(taken).isNotNull();
    return taken;
  }

  /// Returns an address that nothing listens on.
  static String deadEndpoint() throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  String endpoint() {
    return "127.0.0.1:" + server.getPort();
  }

  int port() {
    return server.getPort();
  }

  /// Stops abruptly, like a killed process, and waits until the port is free.
  @Override
  public void close() {
    server.shutdownNow();
    try {
      assertThat(server.awaitTermination(WAIT_SECONDS, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Shuts down gracefully: completes in-flight calls and accepts no new ones.
  void shutdownGracefully() throws InterruptedException {
    server.shutdown();
    assertThat(server.awaitTermination(WAIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  private <R> void respond(Object request, R response, StreamObserver<R> observer) {
    received.add(request);
    if (dropsConnections) {
      server.shutdownNow();
    }
    if (dropsConnections || isUnresponsive) {
      return;
    }
    Status failure = failures.poll();
    if (failure != null) {
      observer.onError(failure.asRuntimeException());
    } else {
      observer.onNext(response);
      observer.onCompleted();
    }
  }

  private final class HeaderInterceptor implements ServerInterceptor {
    @Override
    public <ReqT, R> ServerCall.Listener<ReqT> interceptCall(
        ServerCall<ReqT, R> call, Metadata headers, ServerCallHandler<ReqT, R> next) {
      String value = headers.get(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER));
      hasLeader.add(value == null ? "none" : value);
      Optional.ofNullable(
              headers.get(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER)))
          .ifPresent(traceParents::add);
      SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      if (session != null) {
        clientCertificates.addAll(certificatesOf(session));
      }
      return next.startCall(call, headers);
    }
  }

  private static List<Certificate> certificatesOf(SSLSession session) {
    try {
      return List.of(session.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException e) {
      return List.of();
    }
  }

  private final class FakeKvService extends KVGrpc.KVImplBase {
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      respond(request, PutResponse.getDefaultInstance(), observer);
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      respond(request, rangeResponse, observer);
    }

    @Override
    public void deleteRange(
        DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
      respond(request, DeleteRangeResponse.getDefaultInstance(), observer);
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
      respond(request, txnResponse, observer);
    }
  }

  private final class FakeWatchService extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      return openStream(watches, responses);
    }
  }

  private final class FakeLeaseService extends LeaseGrpc.LeaseImplBase {
    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
      respond(
          request,
          LeaseGrantResponse.newBuilder().setID(LEASE).setTTL(request.getTTL()).build(),
          observer);
    }

    @Override
    public void leaseRevoke(
        LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
      respond(request, LeaseRevokeResponse.getDefaultInstance(), observer);
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> responses) {
      return openStream(keepAlives, responses);
    }
  }

  private static <ReqT, R> StreamObserver<ReqT> openStream(
      BlockingQueue<Stream<ReqT, R>> streams, StreamObserver<R> responses) {
    Stream<ReqT, R> stream = new Stream<>(new LinkedBlockingQueue<>(), responses);
    streams.add(stream);
    return new StreamObserver<>() {
      @Override
      public void onNext(ReqT request) {
        stream.requests().add(request);
      }

      @Override
      public void onError(Throwable error) {}

      @Override
      public void onCompleted() {}
    };
  }
}
