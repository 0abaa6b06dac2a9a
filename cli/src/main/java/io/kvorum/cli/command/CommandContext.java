package io.kvorum.cli.command;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.Message;
import io.kvorum.cli.output.OutputFormat;
import io.kvorum.cli.output.Printer;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.SrvRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.naming.NamingException;
import org.jspecify.annotations.Nullable;

/// Provides a command with its streams, printer and clients, and closes the clients afterward.
///
/// Not thread-safe: create clients on the thread that runs the command.
public final class CommandContext implements AutoCloseable {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  /// Effectively infinite, yet small enough to convert to nanoseconds.
  private static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

  private final CommandHost host;
  private final TerminalProgress progress;
  private final GlobalOptions options = new GlobalOptions();
  private final List<RpcClient> clients = new ArrayList<>();

  /// Cached so that the user is prompted for a password at most once.
  private @Nullable CommandCredentials credentials;

  /// Whether the command has reported that the server wants a user. Any thread may report that.
  private volatile boolean lacksUser;

  CommandContext(CommandHost host) {
    this.host = host;
    this.progress = new TerminalProgress(host, System::nanoTime);
  }

  /// Returns the progress bar, which is erased before anything else is printed through this
  /// context.
  public TerminalProgress progress() {
    return progress;
  }

  public CommandHost host() {
    return host;
  }

  GlobalOptions options() {
    return options;
  }

  public OutputFormat format() {
    return options.format;
  }

  public Printer printer() {
    progress.clear();
    return options.format.printer(host.out(), host.err(), options.hex);
  }

  /// Waits for a response and prints it in the selected format.
  public void print(CompletableFuture<? extends Message> response) {
    printer().print(await(response));
  }

  /// Waits for a response and prints it, or `summary` if the format is `simple`.
  public void print(CompletableFuture<? extends Message> response, String summary) {
    printer().print(await(response), summary);
  }

  /// Prints a line to stdout, regardless of the format.
  public void println(String line) {
    progress.clear();
    host.out().println(line);
  }

  /// Prints a line to stderr, after any buffered output.
  public void warn(String line) {
    progress.clear();
    host.out().flush();
    host.err().println(line);
    if (line.contains("etcdserver: user name is empty")) {
      lacksUser = true;
    }
  }

  /// Explains etcd's error for an anonymous call, if the command has reported it. The hint comes
  /// last and only once, because some commands report the error for each endpoint.
  void printHint() {
    if (lacksUser) {
      warn("If authentication is enabled, name a user with --user, as in '--user root'.");
    }
  }

  /// The endpoints from `--discovery-srv`, or else from `--endpoints`.
  public List<String> endpoints() {
    List<String> usableEndpoints = new ArrayList<>();
    for (String endpoint : discover()) {
      if (options.insecureDiscovery || endpoint.startsWith("https://")) {
        usableEndpoints.add(endpoint);
      } else {
        warn("Ignoring insecure discovered endpoint " + endpoint);
      }
    }
    return usableEndpoints.isEmpty()
        ? options.endpoints.stream().map(String::strip).toList()
        : usableEndpoints;
  }

  private List<String> discover() {
    if (options.discoveryDomain.isEmpty()) {
      return List.of();
    }
    String suffix = options.discoverySuffix.isEmpty() ? "" : "-" + options.discoverySuffix;
    List<String> discovered = new ArrayList<>();
    List<String> errors = new ArrayList<>();
    for (String scheme : List.of("https", "http")) {
      String service = scheme.equals("https") ? "_etcd-client-ssl" : "_etcd-client";
      String name = service + suffix + "._tcp." + options.discoveryDomain;
      try {
        SrvRecord.lookup(name)
            .forEach(srv -> discovered.add(scheme + "://" + srv.host() + ":" + srv.port()));
      } catch (NamingException e) {
        errors.add(name + ": " + e.getMessage());
      }
    }
    if (discovered.isEmpty()) {
      throw new CommandException("SRV discovery failed: " + String.join("; ", errors));
    }
    return List.copyOf(discovered);
  }

  /// A client for the cluster, subject to `--command-timeout`.
  public RpcClient client() {
    return connect(clientBuilder(endpoints()), Integer.MAX_VALUE);
  }

  /// A client for one member, subject to `--command-timeout`.
  public RpcClient client(String endpoint) {
    return connect(clientBuilder(List.of(endpoint)), Integer.MAX_VALUE);
  }

  /// A client for the cluster whose calls never time out.
  public RpcClient clientWithoutTimeout() {
    return connect(clientBuilder(endpoints()), NO_TIMEOUT, Integer.MAX_VALUE);
  }

  /// A client for one member whose calls never time out.
  public RpcClient clientWithoutTimeout(String endpoint) {
    return connect(clientBuilder(List.of(endpoint)), NO_TIMEOUT, Integer.MAX_VALUE);
  }

  /// A client for the cluster whose calls time out only if `--command-timeout` is set explicitly.
  public RpcClient clientWithoutDefaultTimeout() {
    return options.commandTimeout == null ? clientWithoutTimeout() : client();
  }

  /// The value of `--command-timeout`, if it is set explicitly.
  public Optional<Duration> explicitTimeout() {
    return Optional.ofNullable(options.commandTimeout);
  }

  /// A client builder with the global TLS and authentication options applied.
  public RpcClient.Builder clientBuilder(List<String> endpoints) {
    RpcClient.Builder builder = options.clientBuilder(endpoints);
    if (credentials == null) {
      credentials = options.credentials();
    }
    return credentials.applyTo(builder);
  }

  /// Builds a client that is subject to `--command-timeout`.
  ///
  /// @param maxResponseBytes applies unless `--max-recv-bytes` overrides it
  public RpcClient connect(RpcClient.Builder builder, int maxResponseBytes) {
    return connect(
        builder,
        Objects.requireNonNullElse(options.commandTimeout, DEFAULT_TIMEOUT),
        maxResponseBytes);
  }

  private RpcClient connect(RpcClient.Builder builder, Duration timeout, int maxResponseBytes) {
    int limit = options.maxResponseBytes > 0 ? options.maxResponseBytes : maxResponseBytes;
    try {
      RpcClient client =
          host.transport().apply(builder).callTimeout(timeout).maxResponseBytes(limit).build();
      clients.add(client);
      return client;
    } catch (IllegalArgumentException e) {
      throw CommandException.badArguments(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void close() {
    clients.forEach(RpcClient::close);
    progress.clear();
    host.out().flush();
  }
}
