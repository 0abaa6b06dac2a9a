package io.kvorum.cli.warmup;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import io.kvorum.common.ErrorMessages;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.LogManager;

/// The clients of a [ScratchCluster]. They run in a separate process, which keeps the client side
/// of gRPC and TLS out of the server's profile. The process exits at the first error, so it does
/// not outlive the server.
///
/// Each client is a [SyntheticController] and a [SyntheticService] on one connection. It regularly
/// moves to a new one, because a member's clients all connect at once when it begins to serve.
final class SyntheticLoad {
  /// More clients would take the CPU away from the server's JIT compilers.
  private static final int CLIENTS = Math.min(8, 2 * Runtime.getRuntime().availableProcessors());

  private static final int STEPS_PER_CONNECTION = 100;

  /// Real calls have deadlines too.
  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);

  /// An ordinary user's permissions are checked, and those of `root` are not.
  private static final List<String> USERS = List.of("root", "user");

  private final List<String> urls;
  private final String password = UUID.randomUUID().toString();
  private final AtomicInteger connections = new AtomicInteger();
  private volatile boolean isAuthEnabled;

  /// The number of steps before and after authentication is enabled. A step is about five calls.
  record Steps(int anonymous, int authenticated) {}

  private SyntheticLoad(List<String> urls) {
    this.urls = urls;
  }

  /// Starts the load's process. If it fails, it writes the reason as one line to standard error.
  static Process start(Steps steps, List<String> urls) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx48m",
                "-XX:-UsePerfData",
                "-Xlog:disable",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                "-Dslf4j.internal.verbosity=ERROR",
                "-Dio.netty.leakDetection.level=disabled",
                "-Dio.netty.jfr.enabled=false",
                "-Djava.library.path=" + System.getProperty("java.library.path"),
                "-cp",
                System.getProperty("java.class.path"),
                SyntheticLoad.class.getName(),
                Integer.toString(steps.anonymous()),
                Integer.toString(steps.authenticated())));
    command.addAll(urls);
    ProcessBuilder process = new ProcessBuilder(command);
    process.environment().keySet().retainAll(List.of("LC_ALL", "MALLOC_ARENA_MAX"));
    return process.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
  }

  public static void main(String[] args) throws InterruptedException {
    Thread.setDefaultUncaughtExceptionHandler((_, error) -> {
      System.err.println(ErrorMessages.of(error));
      Runtime.getRuntime().halt(1);
    });
    LogManager.getLogManager().reset();
    Steps steps = new Steps(Integer.parseInt(args[0]), Integer.parseInt(args[1]));
    SyntheticLoad load = new SyntheticLoad(List.of(args).subList(2, args.length));
    load.run(steps.anonymous());
    if (steps.authenticated() > 0) {
      load.enableAuth();
      load.run(steps.authenticated());
    }
  }

  private void run(int steps) throws InterruptedException {
    AtomicInteger remaining = new AtomicInteger(steps);
    List<Thread> clients = new ArrayList<>();
    for (int client = 0; client < CLIENTS; client++) {
      String name = Integer.toString(client);
      clients.add(Thread.startVirtualThread(() -> runClient(name, remaining)));
    }
    for (Thread client : clients) {
      client.join();
    }
  }

  private void runClient(String name, AtomicInteger remaining) {
    while (remaining.get() > 0) {
      int number = connections.getAndIncrement();
      ManagedChannel connection = connect(urls.get(number % urls.size()));
      Channel channel = withMetadata(connection, USERS.get(number / urls.size() % USERS.size()));
      var controller = new SyntheticController(channel, "registry/" + name + "/");
      var service = new SyntheticService(channel, "services/" + name + "/");
      for (int i = 0; i < STEPS_PER_CONNECTION && remaining.getAndDecrement() > 0; i++) {
        controller.step();
        service.step();
      }
      connection.shutdownNow();
    }
  }

  private static ManagedChannel connect(String url) {
    ChannelCredentials credentials =
        url.startsWith("https:")
            ? TlsChannelCredentials.newBuilder()
                .trustManager(InsecureTrustManagerFactory.INSTANCE.getTrustManagers())
                .build()
            : InsecureChannelCredentials.create();
    return Grpc.newChannelBuilder(URI.create(url).getAuthority(), credentials)
        .directExecutor()
        .disableRetry()
        .intercept(new DeadlineInterceptor())
        .build();
  }

  /// Adds what etcd's Go client sends with each call.
  private Channel withMetadata(Channel channel, String user) {
    Metadata headers = new Metadata();
    headers.put(header("client-api-version"), "3.7");
    headers.put(header("hasleader"), "true");
    if (isAuthEnabled) {
      var request = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
      headers.put(
          header("token"), AuthGrpc.newBlockingStub(channel).authenticate(request).getToken());
    }
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  private void enableAuth() {
    ManagedChannel channel = connect(urls.getFirst());
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
    Permission.Builder letters =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(ByteString.copyFromUtf8("a"))
            .setRangeEnd(ByteString.copyFromUtf8("z"));
    for (String name : USERS) {
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          auth.roleGrantPermission(
              AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(letters).build());
      var _ =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    channel.shutdownNow();
    isAuthEnabled = true;
  }

  private static final class DeadlineInterceptor implements ClientInterceptor {
    @Override
    public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
        MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
      return next.newCall(
          method,
          method.getType().clientSendsOneMessage()
              ? options.withDeadlineAfter(CALL_TIMEOUT)
              : options);
    }
  }
}
