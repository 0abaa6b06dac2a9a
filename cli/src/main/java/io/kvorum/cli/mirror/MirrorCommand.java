package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.ClientCredentials;
import io.kvorum.cli.command.ClientTlsOptions;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.client.core.RpcClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Logs to stderr, and prints a single line to stdout for scripts when it stops.
@Command(
    name = "mirror",
    description = "Replicate another cluster's keys and leases to this one until interrupted.")
public final class MirrorCommand implements Callable<Integer> {
  /// Bounds heap usage. If a page exceeds it, [RangeScanner] retries with a lower limit.
  private static final int MAX_RESPONSE_BYTES = 32 << 20;

  private final CommandContext context;

  @Option(
      names = "--from",
      paramLabel = "<url>",
      split = ",",
      required = true,
      description = "Client URLs of the source cluster.")
  private List<String> sourceEndpoints = new ArrayList<>();

  @Option(names = "--prefix", description = "Replicate only the keys with this prefix.")
  private ByteString prefix = ByteString.EMPTY;

  @Option(
      names = "--from-revision",
      paramLabel = "<revision>",
      description = "Resume after the source snapshot that this cluster was restored from.")
  private long restoredRevision;

  @Option(names = "--overwrite", description = "Replace keys that were not written by a mirror.")
  private boolean overwrite;

  @Option(
      names = "--max-txn-ops",
      paramLabel = "<count>",
      description = "Maximum operations per transaction (default: 128).")
  private int maxTxnOps = 128;

  @Option(
      names = "--from-insecure-transport",
      fallbackValue = "true",
      description = "Like --insecure-transport, for the source.")
  private boolean insecureTransport = true;

  @Option(
      names = "--from-cacert",
      paramLabel = "<file>",
      description = "Like --cacert, for the source.")
  private @Nullable Path caFile;

  @Option(
      names = "--from-cert",
      paramLabel = "<file>",
      description = "Like --cert, for the source.")
  private @Nullable Path certFile;

  @Option(names = "--from-key", paramLabel = "<file>", description = "Like --key, for the source.")
  private @Nullable Path keyFile;

  @Option(names = "--from-user", description = "Like --user, for the source.")
  private String user = "";

  @Option(names = "--from-password", description = "Like --password, for the source.")
  private String password = "";

  public MirrorCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws InterruptedException {
    RpcClient source = context.connect(sourceBuilder(), MAX_RESPONSE_BYTES);
    RpcClient destination =
        context.connect(context.clientBuilder(context.endpoints()), MAX_RESPONSE_BYTES);
    Mirror.Config config = new Mirror.Config(prefix, restoredRevision, overwrite, maxTxnOps);
    CompletableFuture<Void> stop = context.host().trapSignals().get();

    Mirror.SyncPoint result = new Mirror(source, destination, config, context::warn, stop).run();
    context.println(
        "source_revision=" + result.sourceRevision() + " revision=" + result.destinationRevision());
    return 0;
  }

  private RpcClient.Builder sourceBuilder() {
    RpcClient.Builder builder =
        new ClientTlsOptions(caFile, certFile, keyFile, !insecureTransport)
            .clientBuilder(sourceEndpoints.stream().map(String::strip).toList());
    return ClientCredentials.of(user, password, "Password for the source: ").applyTo(builder);
  }
}
