package io.kvorum.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.grpc.KvorumNameResolverProvider;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Service discovery for gRPC. Run several copies with the arguments `ENDPOINTS serve NAME`, and
/// one with `ENDPOINTS call`. Its calls are spread over the servers as they come and go.
public class ServiceDiscovery {
  public static void main(String[] args) throws IOException, InterruptedException {
    try (KvorumClient client = KvorumClient.connect(args[0])) {
      if (args[1].equals("serve")) {
        serve(client, args[2]);
      } else {
        call(client, System.out::println);
      }
    }
  }

  /// Runs a server until it is interrupted. If the process dies, its key expires after the TTL.
  static void serve(KvorumClient client, String name) throws IOException, InterruptedException {
    Server server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(greeter(name))
            .build()
            .start();
    String address = "localhost:" + server.getPort();
    try {
      // The key comes back if its lease is lost, and is deleted when the client is closed.
      client.register("services/greeter/" + name, address, Duration.ofSeconds(10));
      server.awaitTermination();
    } finally {
      server.shutdown();
    }
  }

  /// Calls the service until it is interrupted.
  static void call(KvorumClient client, Consumer<String> output) throws InterruptedException {
    NameResolverRegistry.getDefaultRegistry().register(new KvorumNameResolverProvider(client));
    ManagedChannel channel =
        Grpc.newChannelBuilder("kvorum:///services/greeter", InsecureChannelCredentials.create())
            .defaultLoadBalancingPolicy("round_robin")
            .build();
    try {
      while (true) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(5, TimeUnit.SECONDS);
        try {
          output.accept(ClientCalls.blockingUnaryCall(channel, GREET, options, "Hello"));
        } catch (StatusRuntimeException e) {
          output.accept(e.getMessage());
        }
        Thread.sleep(100);
      }
    } finally {
      channel.shutdownNow();
    }
  }

  // The rest stands in for the code that protoc would generate.

  static final MethodDescriptor<String, String> GREET =
      MethodDescriptor.newBuilder(new Text(), new Text())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("Greeter/Greet")
          .build();

  static ServerServiceDefinition greeter(String name) {
    ServerCalls.UnaryMethod<String, String> greet =
        (greeting, response) -> {
          response.onNext(greeting + " from " + name);
          response.onCompleted();
        };
    return ServerServiceDefinition.builder("Greeter")
        .addMethod(GREET, ServerCalls.asyncUnaryCall(greet))
        .build();
  }

  static class Text implements MethodDescriptor.Marshaller<String> {
    @Override
    public InputStream stream(String value) {
      return new ByteArrayInputStream(value.getBytes(UTF_8));
    }

    @Override
    public String parse(InputStream stream) {
      try {
        return new String(stream.readAllBytes(), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
