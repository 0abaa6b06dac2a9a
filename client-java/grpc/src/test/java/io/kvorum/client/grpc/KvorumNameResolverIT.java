package io.kvorum.client.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.kvorum.client.ConnectionState;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@KvorumTest
class KvorumNameResolverIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// Returns the number of the server that handles the call.
  private static final MethodDescriptor<Integer, Integer> IDENTIFY =
      MethodDescriptor.newBuilder(new OneByte(), new OneByte())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("Test/Identify")
          .build();

  private final TestCluster kvorum;
  private final KvorumClient client;
  private final KvorumNameResolverProvider provider;
  private final ManagedChannel channel;
  private final List<Server> servers = new ArrayList<>();

  KvorumNameResolverIT(TestCluster kvorum) {
    this.kvorum = kvorum;
    client = KvorumClient.builder(kvorum.endpoints()).timeout(TIMEOUT).build();
    provider = new KvorumNameResolverProvider(client);
    NameResolverRegistry.getDefaultRegistry().register(provider);
    channel = channelTo("kvorum:///services/api");
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    servers.forEach(Server::shutdownNow);
    NameResolverRegistry.getDefaultRegistry().deregister(provider);
    client.close();
  }

  @Test
  void registrations_change_callsFollow() throws IOException {
    client.put("services/api/1", "127.0.0.1:" + startServer(1));
    client.put("services/api/junk", "not an address");
    client.put("services/api-v2/9", "127.0.0.1:" + startServer(9));
    awaitServers(1);

    client.put("services/api/2", "{\"Op\":0,\"Addr\":\"localhost:" + startServer(2) + "\"}");
    awaitServers(1, 2);

    client.delete("services/api/1");
    awaitServers(2);
  }

  @Test
  void noRegistration_call_failsUntilThereIsOne() throws IOException {
    assertThatThrownBy(this::identify)
        .hasMessage("UNAVAILABLE: no usable address is registered under services/api/");

    client.put("services/api/3", "127.0.0.1:" + startServer(3));

    awaitServers(3);
  }

  @Test
  void clusterIsDown_serverFails_callsUseTheOtherAddresses() throws IOException {
    client.put("services/api/1", "127.0.0.1:" + startServer(1));
    client.put("services/api/2", "127.0.0.1:" + startServer(2));
    awaitServers(1, 2);

    kvorum.leader().crash();
    await().atMost(TIMEOUT).until(() -> client.connectionState() != ConnectionState.CONNECTED);
    servers.get(0).shutdownNow();
    awaitServers(2);

    kvorum.members().get(0).restart();
    client.put("services/api/3", "127.0.0.1:" + startServer(3));
    awaitServers(2, 3);
  }

  @Test
  void clientIsClosed_call_failsWithTheCause() {
    client.close();

    assertThatThrownBy(this::identify)
        .hasMessageStartingWith("UNAVAILABLE: cannot read services/api/")
        .hasMessageContaining("closed");
  }

  @Test
  void target_parsed_givesTheAuthorityOrIsRejected() {
    assertThat(channel.authority()).isEqualTo("api");
    assertThat(NameResolverRegistry.getDefaultRegistry().asFactory().getDefaultScheme())
        .isEqualTo("dns");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> channelTo("kvorum://services/api"))
        .withMessageContaining("expected kvorum:///name");
  }

  private static ManagedChannel channelTo(String target) {
    return Grpc.newChannelBuilder(target, InsecureChannelCredentials.create())
        .defaultLoadBalancingPolicy("round_robin")
        .build();
  }

  private void awaitServers(Integer... numbers) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(
            () -> assertThat(Stream.generate(this::identify).limit(8)).containsOnly(numbers));
  }

  private int identify() {
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    return ClientCalls.blockingUnaryCall(channel, IDENTIFY, options, 0);
  }

  /// Starts a server, and returns its port.
  private int startServer(int number) throws IOException {
    ServerCalls.UnaryMethod<Integer, Integer> identify =
        (request, response) -> {
          response.onNext(number);
          response.onCompleted();
        };
    Server server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(
                ServerServiceDefinition.builder("Test")
                    .addMethod(IDENTIFY, ServerCalls.asyncUnaryCall(identify))
                    .build())
            .build();
    servers.add(server);
    return server.start().getPort();
  }

  private static final class OneByte implements MethodDescriptor.Marshaller<Integer> {
    @Override
    public InputStream stream(Integer value) {
      return new ByteArrayInputStream(new byte[] {value.byteValue()});
    }

    @Override
    public Integer parse(InputStream stream) {
      try {
        return stream.read();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
