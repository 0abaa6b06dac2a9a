package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.NO_UNEXPLAINED_FAILURE;
import static io.kvorum.simulation.check.Violation.show;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.common.Threads;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// A user's connections to the members. It never retries a call. Create and use it on the threads
/// of one process.
public final class Client {
  public static final int PORT = 2379;
  public static final String PASSWORD = "secret";

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final int READ_TIMEOUT_SECONDS = 20;

  private final Scheduler scheduler = Scheduler.current();
  private final EventLoopGroup loop =
      new SingleThreadIoEventLoop(null, Threads.factory("grpc"), NioIoHandler.newFactory());
  private final Map<SimulatedHost, ManagedChannel> channels = new LinkedHashMap<>();
  private final Set<SimulatedHost> unavailable = new HashSet<>();
  private int windowBytes = (int) scheduler.logUniform(2 << 10, 128 << 10);
  private final Supplier<List<SimulatedHost>> members;
  private final String user;
  private Optional<String> token = Optional.empty();
  private boolean isAuthenticating;
  private boolean expectsFence;

  /// The outcome of a call, which has a response if its status is OK.
  public record Reply<T>(Status status, Optional<T> response) {
    public boolean isOk() {
      return status.isOk();
    }

    public boolean hasError(String text) {
      return String.valueOf(status.getDescription()).contains(text);
    }
  }

  /// @param user who to authenticate as, once a member asks for it
  public Client(Supplier<List<SimulatedHost>> members, String user) {
    this.members = members;
    this.user = user;
  }

  /// Makes the error of a CORRUPT alarm an ordinary failure, and returns this client.
  public Client expectingFence() {
    expectsFence = true;
    return this;
  }

  /// Gives this client a flow-control window that is no bottleneck, and returns it.
  Client withLargeWindow() {
    windowBytes = 4 << 20;
    return this;
  }

  /// Returns a random member, but rarely one that could not be reached the last time.
  public SimulatedHost anyMember() {
    List<SimulatedHost> current = members.get();
    while (true) {
      SimulatedHost member = current.get(scheduler.random().nextInt(current.size()));
      if (!unavailable.contains(member) || scheduler.chance(0.02)) {
        return member;
      }
    }
  }

  @CanIgnoreReturnValue
  public <Q, R> Reply<R> call(MethodDescriptor<Q, R> method, Q request) {
    return call(anyMember(), method, request);
  }

  /// Sends one request, and waits for one response. The method may be a streaming one.
  @CanIgnoreReturnValue
  public <Q, R> Reply<R> call(SimulatedHost member, MethodDescriptor<Q, R> method, Q request) {
    return send(member, method, request).await();
  }

  /// Sends one request, and waits for all responses.
  <Q, R> Optional<List<R>> readStream(
      SimulatedHost member, MethodDescriptor<Q, R> method, Q request) {
    PendingCall<Q, R> call = send(member, method, request);
    return call.await().response().map(_ -> call.responses);
  }

  /// Sends one request without waiting for the response.
  <Q, R> PendingCall<Q, R> send(SimulatedHost member, MethodDescriptor<Q, R> method, Q request) {
    return new PendingCall<>(member, method, request);
  }

  final class PendingCall<Q, R> extends ClientCall.Listener<R> {
    private final SimulatedHost member;
    private final ClientCall<Q, R> call;
    private final CompletableFuture<Status> end = new CompletableFuture<>();
    private final List<R> responses = new ArrayList<>();

    private PendingCall(SimulatedHost member, MethodDescriptor<Q, R> method, Q request) {
      scheduler
          .timeline()
          .print(() -> member + " <- " + method.getBareMethodName() + " " + show(request));
      this.member = member;
      this.call = start(member, method, CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT), this);
      call.request(Integer.MAX_VALUE);
      call.sendMessage(request);
      call.halfClose();
    }

    @Override
    public void onMessage(R message) {
      responses.add(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status);
    }

    void cancel() {
      scheduler.timeline().print(() -> member + " <- cancel");
      call.cancel(null, null);
    }

    Reply<R> await() {
      Status status = end.join();
      Optional<R> response = responses.reversed().stream().findFirst();
      scheduler.timeline().count(status.isOk() ? "call succeeded" : "call failed");
      scheduler
          .timeline()
          .print(() ->
              member + " -> " + (status.isOk() ? show(response.orElse(null)) : describe(status)));
      if (status.getCode() == Status.Code.UNAVAILABLE
          || status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
        unavailable.add(member);
      } else {
        unavailable.remove(member);
      }
      if (!status.isOk()) {
        recover(member, status);
      }
      return new Reply<>(status, response.filter(_ -> status.isOk()));
    }
  }

  private static String describe(Status status) {
    return status.getCode()
        + " "
        + status.getDescription()
        + (status.getCause() == null ? "" : ": " + status.getCause());
  }

  /// Starts a call, whose listener runs on the client's event loop.
  <Q, R> ClientCall<Q, R> start(
      SimulatedHost member,
      MethodDescriptor<Q, R> method,
      CallOptions options,
      ClientCall.Listener<R> listener) {
    Metadata headers = new Metadata();
    if (!method.equals(AuthGrpc.getAuthenticateMethod())) {
      token.ifPresent(value -> headers.put(TOKEN, value));
    }
    ClientCall<Q, R> call =
        channels.computeIfAbsent(member, this::connect).newCall(method, options);
    call.start(listener, headers);
    return call;
  }

  private ManagedChannel connect(SimulatedHost member) {
    return NettyChannelBuilder.forAddress(new InetSocketAddress(member.address(), PORT))
        .eventLoopGroup(loop)
        .channelFactory(Client::newSocket)
        .directExecutor()
        .offloadExecutor(loop)
        .usePlaintext()
        .disableRetry()
        .flowControlWindow(windowBytes)
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(5, TimeUnit.SECONDS)
        .build();
  }

  /// Unlike Go's gRPC, Java's has no timeout for the handshake, which never ends if the member
  /// loses power. Keep-alive pings start only after it.
  private static NioSocketChannel newSocket() {
    NioSocketChannel socket = new NioSocketChannel();
    socket.pipeline().addFirst(new ReadTimeoutHandler(READ_TIMEOUT_SECONDS));
    return socket;
  }

  /// Prepares for the next call after one has failed.
  void recover(SimulatedHost member, Status status) {
    String error = String.valueOf(status.getDescription());
    NO_UNEXPLAINED_FAILURE.check(
        expectsFence || status.getCode() != Status.Code.DATA_LOSS, "%s returned %s", member, error);
    if (error.contains("auth token")
        || error.contains("user name is empty")
        || error.contains("auth store is old")) {
      authenticate();
    }
    scheduler.sleepMillis(10, 1_000);
    ManagedChannel channel = channels.get(member);
    if (channel != null) {
      channel.resetConnectBackoff();
    }
  }

  private void authenticate() {
    if (!isAuthenticating) {
      isAuthenticating = true;
      call(
              AuthGrpc.getAuthenticateMethod(),
              AuthenticateRequest.newBuilder().setName(user).setPassword(PASSWORD).build())
          .response()
          .ifPresent(response -> token = Optional.of(response.getToken()));
      isAuthenticating = false;
    }
  }

  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  /// Repeats a request that is safe to repeat, until it succeeds or fails with `expectedError`.
  ///
  /// @return whether the first attempt succeeded, so that no other can take effect later
  @CanIgnoreReturnValue
  public <Q, R> boolean insist(MethodDescriptor<Q, R> method, Q request, String expectedError) {
    for (boolean isFirst = true; ; isFirst = false) {
      Reply<R> reply = call(method, request);
      if (reply.isOk() || reply.hasError(expectedError)) {
        return isFirst;
      }
    }
  }
}
