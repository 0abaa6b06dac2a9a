package io.kvorum.benchmarks.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Three servers on loopback, and what an application needs in order to use them.
///
/// @param servers the processes that a rollout restarts
/// @param agents any further processes
/// @param properties the arguments of a [Service]
/// @param write builds the request that changes the property `setting`
record Store(
    String name,
    List<Program> servers,
    List<Program> agents,
    List<String> properties,
    Function<String, HttpRequest.Builder> write)
    implements AutoCloseable {
  private static final int SERVERS = 3;
  private static final int KVORUM_PORT = 27_100;
  private static final int CONSUL_PORT = 27_200;

  static Store kvorum(String launcher, Path directory) throws IOException {
    IntFunction<String> client = i -> "http://127.0.0.1:" + (KVORUM_PORT + 2 * i);
    IntFunction<String> peer = i -> "http://127.0.0.1:" + (KVORUM_PORT + 2 * i + 1);
    List<Program> members = new ArrayList<>();
    for (int i = 0; i < SERVERS; i++) {
      List<String> command =
          List.of(
              launcher,
              "server",
              "--name=n" + i,
              "--data-dir=" + directory.resolve("kvorum-" + i),
              "--listen-client-urls=" + client.apply(i),
              "--advertise-client-urls=" + client.apply(i),
              "--listen-peer-urls=" + peer.apply(i),
              "--initial-advertise-peer-urls=" + peer.apply(i),
              "--initial-cluster=" + list(n -> "n" + n + "=" + peer.apply(n)));
      members.add(
          new Program(
              directory.resolve("kvorum-" + i + ".log"), command, client.apply(i) + "/readyz"));
    }
    return new Store(
        "Kvorum",
        members,
        List.of(),
        List.of(
            "--spring.config.import=kvorum:",
            "--kvorum.endpoints=" + list(client),
            "--kvorum.discovery.enabled=true",
            "--spring.cloud.consul.enabled=false"),
        value ->
            HttpRequest.newBuilder(URI.create(client.apply(0) + "/v3/kv/put"))
                .POST(
                    BodyPublishers.ofString(
                        "{\"key\":\"%s\",\"value\":\"%s\"}"
                            .formatted(base64("config/service/setting"), base64(value)))));
  }

  /// As usual with Consul, the applications talk to an agent, which forwards to the servers.
  static Store consul(Path directory) throws IOException {
    List<Program> processes = new ArrayList<>();
    for (int i = 0; i <= SERVERS; i++) {
      int port = CONSUL_PORT + 10 * i;
      String settings =
          """
          node_name = "n%d"
          data_dir = "%s"
          bind_addr = "127.0.0.1"
          disable_update_check = true
          disable_host_node_id = true
          retry_join = [%s]
          retry_interval = "1s"
          ports { http = %d, serf_lan = %d, server = %d, serf_wan = -1, dns = -1 }
          """
                  .formatted(
                      i,
                      directory.resolve("consul-" + i),
                      list(n -> "\"127.0.0.1:" + (CONSUL_PORT + 10 * n + 1) + "\""),
                      port,
                      port + 1,
                      port + 2)
              + (i < SERVERS ? "server = true\nbootstrap_expect = " + SERVERS : "");
      processes.add(
          new Program(
              directory.resolve("consul-" + i + ".log"),
              List.of("consul", "agent", "-hcl", settings),
              "http://127.0.0.1:" + port + "/v1/catalog/services?consistent"));
    }
    int agent = CONSUL_PORT + 10 * SERVERS;
    return new Store(
        "Consul",
        processes.subList(0, SERVERS),
        processes.subList(SERVERS, SERVERS + 1),
        List.of(
            "--spring.config.import=consul:127.0.0.1:" + agent,
            "--spring.cloud.consul.port=" + agent,
            "--spring.cloud.consul.discovery.hostname=127.0.0.1",
            "--spring.cloud.consul.discovery.instance-id=service-${server.port}",
            "--spring.cloud.consul.discovery.query-passing=true",
            "--spring.cloud.loadbalancer.cache.enabled=false",
            "--spring.cloud.consul.config.watch.delay=1",
            "--spring.autoconfigure.exclude=io.kvorum.spring.KvorumAutoConfiguration"),
        value ->
            HttpRequest.newBuilder(
                    URI.create("http://127.0.0.1:" + agent + "/v1/kv/config/service/setting"))
                .PUT(BodyPublishers.ofString(value)));
  }

  private static String list(IntFunction<String> item) {
    return IntStream.range(0, SERVERS).mapToObj(item).collect(joining(","));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  void awaitReady() throws InterruptedException {
    for (Program process : Stream.concat(servers.stream(), agents.stream()).toList()) {
      process.awaitReady();
    }
  }

  @Override
  public void close() {
    Stream.concat(agents.stream(), servers.stream()).forEach(Program::close);
  }
}
