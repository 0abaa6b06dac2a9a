package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.form.Form;
import io.kvorum.cli.ctl.form.Forms;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One run of a command, with its arguments, streams and connections. Owned by the main thread.
///
/// The environment and the flags for connections are evaluated only when they are first needed, so
/// that errors in the command's own arguments are reported first.
final class Invocation implements AutoCloseable {
  /// A time limit for commands that have none. It is longer than any process runs, and still fits
  /// into a `long` of nanoseconds.
  private static final Duration WITHOUT_END = Duration.ofDays(36500);

  private static final long CLOSE_LIMIT_MILLIS = 100;
  private static final int LARGEST_COPIED_BYTES = 32 << 20;

  private final Given given;
  private final Streams streams;
  private final Interruption interruption;
  private final List<Client> clients = new ArrayList<>();
  private @Nullable Given settings;
  private @Nullable Form form;
  private @Nullable Credentials credentials;
  private @Nullable EventLoopGroup eventLoops;

  Invocation(Given given, Streams streams, Interruption interruption) {
    this.given = given;
    this.streams = streams;
    this.interruption = interruption;
  }

  Given given() {
    return given;
  }

  Streams streams() {
    return streams;
  }

  Interruption interruption() {
    return interruption;
  }

  /// The flags that the command line and the environment set.
  private Given settings() {
    Given known = settings;
    if (known == null) {
      known = GlobalFlags.withEnvironment(given, System.getenv());
      settings = known;
    }
    return known;
  }

  /// The output form that `--write-out` names.
  Form form() {
    Form known = form;
    if (known == null) {
      known =
          Forms.named(
                  settings().text("write-out"),
                  streams.output(),
                  streams.errors(),
                  settings().isOn("hex"))
              .orElseThrow(() -> new Failure(Failure.UNSUPPORTED, "unsupported output format"));
      form = known;
    }
    return known;
  }

  List<String> endpoints() {
    List<String> endpoints = discovered();
    if (!endpoints.isEmpty()) {
      return endpoints;
    }
    for (String endpoint : settings().text("endpoints").split(",", -1)) {
      endpoints.add(endpoint.strip());
    }
    return endpoints;
  }

  /// The endpoints that `--discovery-srv` finds. With `--insecure-discovery=false`, those without
  /// TLS are left out.
  private List<String> discovered() {
    List<String> found = new ArrayList<>();
    String domain = settings().text("discovery-srv");
    if (!domain.isEmpty()) {
      found.addAll(DiscoveredEndpoints.of(domain, settings().text("discovery-srv-name")));
    }
    if (!settings().isOn("insecure-discovery")) {
      for (String endpoint : List.copyOf(found)) {
        if (endpoint.startsWith("http://")) {
          String line = "ignoring discovered insecure endpoint " + Quoted.quote(endpoint);
          streams.errors().append(line + "\n");
          found.remove(endpoint);
        }
      }
    }
    return found;
  }

  /// How the connections to the cluster are encrypted.
  TlsFlags tls() {
    return TlsFlags.of(settings());
  }

  /// A client of the cluster. `--command-timeout` limits its calls.
  Client client() {
    return client(endpoints());
  }

  /// A client of one member. `--command-timeout` limits its calls.
  Client client(String endpoint) {
    return client(List.of(endpoint));
  }

  private Client client(List<String> endpoints) {
    return connect(cluster(endpoints), timeout());
  }

  private Duration timeout() {
    Duration timeout = settings().duration("command-timeout");
    return timeout.isPositive() ? timeout : Duration.ofNanos(1);
  }

  /// A client of the cluster, for calls that take long. They have no time limit unless
  /// `--command-timeout` is given.
  Client unhurriedClient() {
    return settings().has("command-timeout") ? client() : patientClient();
  }

  /// A client of the cluster, without a time limit for its calls.
  Client patientClient() {
    return patientClient(cluster(endpoints()));
  }

  /// Like [#patientClient()], for a cluster with other flags.
  ///
  /// @param cluster says how to connect, and as which user
  Client patientClient(Client.Builder cluster) {
    return connect(cluster, WITHOUT_END);
  }

  /// A client that `--command-timeout` limits, for commands that copy much data: it refuses answers
  /// that would take too much memory.
  ///
  /// @param cluster says how to connect, and as which user
  Client copyingClient(Client.Builder cluster) {
    return connect(cluster, timeout(), LARGEST_COPIED_BYTES);
  }

  /// Like [#copyingClient(Client.Builder)], for the cluster that `--endpoints` names.
  Client copyingClient() {
    return copyingClient(cluster(endpoints()));
  }

  private Client.Builder cluster(List<String> endpoints) {
    return credentials().addTo(tls().client(endpoints));
  }

  /// Who runs the command. A password is asked for only once.
  private Credentials credentials() {
    Credentials known = credentials;
    if (known == null) {
      known = Credentials.of(settings());
      credentials = known;
    }
    return known;
  }

  private Client connect(Client.Builder cluster, Duration timeout) {
    return connect(cluster, timeout, Integer.MAX_VALUE);
  }

  /// @param largestAnswer in bytes, unless `--max-recv-bytes` is set
  private Client connect(Client.Builder cluster, Duration timeout, int largestAnswer) {
    Form _ = form(); // refuses an unknown form before anything is sent
    long largest = settings().number("max-recv-bytes");
    try {
      Client client =
          cluster
              .eventLoops(eventLoops(), NioSocketChannel.class)
              .callTimeout(timeout)
              .maxAnswerBytes(largest > 0 ? Math.toIntExact(largest) : largestAnswer)
              .build();
      clients.add(client);
      return client;
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw Failure.badArguments(String.valueOf(e.getMessage()));
    }
  }

  /// Waits for an answer.
  ///
  /// @throws ClientException if the call failed
  static <T> T await(CompletableFuture<T> answer) {
    try {
      return answer.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof ClientException failure) {
        throw failure;
      }
      throw e;
    }
  }

  private EventLoopGroup eventLoops() {
    EventLoopGroup known = eventLoops;
    if (known == null) {
      known = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
      eventLoops = known;
    }
    return known;
  }

  /// Closes the connections and waits for their thread to end. If it still waited for the network
  /// when the JVM ends, the JVM would wait up to 300 ms for it.
  ///
  /// The command already has its result. A call that is cancelled here may try to use the thread
  /// after it has ended; that failure is not reported.
  @Override
  public void close() {
    Thread.setDefaultUncaughtExceptionHandler(
        (_, failure) -> {
          if (!(failure instanceof RejectedExecutionException)) {
            failure.printStackTrace();
          }
        });
    clients.forEach(Client::close);
    EventLoopGroup open = eventLoops;
    if (open != null) {
      var _ = open.shutdownGracefully(0, CLOSE_LIMIT_MILLIS, TimeUnit.MILLISECONDS);
      var _ = open.terminationFuture().awaitUninterruptibly(CLOSE_LIMIT_MILLIS);
    }
  }
}
