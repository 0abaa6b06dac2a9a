package io.kvorum.cli.command;

import static picocli.CommandLine.ScopeType.INHERIT;

import io.kvorum.cli.output.OutputFormat;
import io.kvorum.client.core.RpcClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that every command accepts. Each can also be set through an environment variable,
/// such as `ETCDCTL_ENDPOINTS` for `--endpoints`.
final class GlobalOptions {
  @Option(
      names = "--endpoints",
      split = ",",
      paramLabel = "<url>",
      defaultValue = "127.0.0.1:2379",
      scope = INHERIT,
      description = "Client URLs of the cluster (default: 127.0.0.1:2379).")
  List<String> endpoints = List.of();

  @Option(
      names = {"-w", "--write-out"},
      scope = INHERIT,
      description = "Output format: simple (default), json, fields or table.")
  OutputFormat format = OutputFormat.SIMPLE;

  @Option(names = "--hex", scope = INHERIT, description = "Print bytes and IDs in hexadecimal.")
  boolean hex;

  @Option(
      names = "--command-timeout",
      paramLabel = "<duration>",
      scope = INHERIT,
      description = "Timeout for short-running commands (default: 5s).")
  @Nullable Duration commandTimeout;

  @Option(
      names = "--max-recv-bytes",
      paramLabel = "<bytes>",
      scope = INHERIT,
      description = "Maximum response size.")
  int maxResponseBytes;

  @Option(
      names = "--cacert",
      paramLabel = "<file>",
      scope = INHERIT,
      description = "CA bundle for verifying server certificates.")
  @Nullable Path caFile;

  @Option(
      names = "--cert",
      paramLabel = "<file>",
      scope = INHERIT,
      description = "Client certificate.")
  @Nullable Path certFile;

  @Option(
      names = "--key",
      paramLabel = "<file>",
      scope = INHERIT,
      description = "Private key for the client certificate.")
  @Nullable Path keyFile;

  @Option(
      names = "--insecure-transport",
      fallbackValue = "true",
      scope = INHERIT,
      description = "Use plaintext unless a URL or another option requires TLS (default: true).")
  boolean insecureTransport = true;

  @Option(
      names = "--insecure-skip-tls-verify",
      scope = INHERIT,
      description = "Accept any server certificate. For testing only.")
  boolean skipTlsVerify;

  @Option(
      names = "--user",
      paramLabel = "<name[:password]>",
      scope = INHERIT,
      description = "User to authenticate as. Prompts for the password if none is given.")
  String user = "";

  @Option(names = "--password", scope = INHERIT, description = "Password for --user.")
  String password = "";

  @Option(
      names = "--auth-jwt-token",
      scope = INHERIT,
      description = "JWT to use instead of --user.")
  String token = "";

  @Option(
      names = {"-d", "--discovery-srv"},
      paramLabel = "<domain>",
      scope = INHERIT,
      description = "Discover the endpoints from this domain's SRV records.")
  String discoveryDomain = "";

  @Option(
      names = "--discovery-srv-name",
      paramLabel = "<suffix>",
      scope = INHERIT,
      description = "Suffix of the SRV service name.")
  String discoverySuffix = "";

  @Option(
      names = "--insecure-discovery",
      fallbackValue = "true",
      scope = INHERIT,
      description =
          "Accept discovered endpoints without a certificate for the domain (default: true).")
  boolean insecureDiscovery = true;

  /// Accepted so that etcdctl scripts keep working. The client manages these settings itself.
  @Option(
      names = {"--dial-timeout", "--keepalive-time", "--keepalive-timeout", "--max-request-bytes"},
      hidden = true,
      scope = INHERIT)
  String ignored = "";

  @Option(names = "--debug", hidden = true, scope = INHERIT)
  boolean ignoredDebug;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = INHERIT,
      description = "Show this help.")
  boolean help;

  /// Returns a client builder for `urls` with the TLS options applied.
  RpcClient.Builder clientBuilder(List<String> urls) {
    boolean verifyDomain = !insecureDiscovery && !discoveryDomain.isEmpty();
    boolean requireTls = !insecureTransport || skipTlsVerify || verifyDomain;
    RpcClient.Builder builder =
        new ClientTlsOptions(caFile, certFile, keyFile, requireTls).clientBuilder(urls);
    if (verifyDomain) {
      builder.serverName(discoveryDomain);
    }
    return skipTlsVerify ? builder.insecureSkipVerify() : builder;
  }

  CommandCredentials credentials() {
    return token.isEmpty()
        ? CommandCredentials.of(user, password)
        : CommandCredentials.fromToken(token);
  }
}
