package io.kvorum.cli.command;

import io.kvorum.client.core.RpcClient;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// The process environment in which a command runs. Tests substitute in-memory equivalents.
///
/// @param out buffered, so a long-running command must flush it
/// @param isTerminal whether both `in` and `out` are a terminal
/// @param trapSignals traps SIGINT and SIGTERM, and returns a future that completes on either
/// @param transport configures the network transport of each client
public record CommandHost(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    BooleanSupplier isTerminal,
    Supplier<CompletableFuture<Void>> trapSignals,
    UnaryOperator<RpcClient.Builder> transport) {}
