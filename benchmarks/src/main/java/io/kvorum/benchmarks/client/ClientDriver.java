package io.kvorum.benchmarks.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/// Runs one library in a JVM of its own, so that all of the process's CPU time is that library's.
///
/// The arguments are the library and the server's URL. Each input line has a [Scenario] and a
/// duration in milliseconds. Each output line has the number of operations, the elapsed
/// nanoseconds, and the CPU nanoseconds. Any failed call ends the process.
public final class ClientDriver {
  static final int CONCURRENCY = 32;
  static final int KEYS = 1_000;
  static final int VALUE_BYTES = 256;

  private static final String VALUE = "v".repeat(VALUE_BYTES);

  enum Scenario {
    BLOCKING_PUT,
    BLOCKING_GET,
    ASYNC_PUT,
    ASYNC_GET
  }

  private final ClientLibrary library;
  private final long deadlineNanos;
  private final AtomicLong operations = new AtomicLong();

  private ClientDriver(ClientLibrary library, Duration duration) {
    this.library = library;
    this.deadlineNanos = System.nanoTime() + duration.toNanos();
  }

  public static void main(String[] args) throws IOException {
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          System.err.println(failure);
          System.exit(1);
        });
    ClientLibrary library = ClientLibrary.connect(args[0], args[1]);
    for (int i = 0; i < KEYS; i++) {
      library.put("key/" + i, VALUE);
    }
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      String[] fields = line.split(" ", -1);
      long startCpuNanos = cpuNanos();
      long startNanos = System.nanoTime();
      long count =
          new ClientDriver(library, Duration.ofMillis(Long.parseLong(fields[1])))
              .run(Scenario.valueOf(fields[0]));
      System.out.println(
          count + " " + (System.nanoTime() - startNanos) + " " + (cpuNanos() - startCpuNanos));
    }
    System.exit(0);
  }

  private static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }

  private long run(Scenario scenario) {
    CompletableFuture.allOf(
            Stream.generate(() -> startCaller(scenario))
                .limit(CONCURRENCY)
                .toArray(CompletableFuture<?>[]::new))
        .join();
    return operations.get();
  }

  private CompletableFuture<?> startCaller(Scenario scenario) {
    return switch (scenario) {
      case BLOCKING_PUT -> loop(key -> library.put(key, VALUE));
      case BLOCKING_GET -> loop(library::get);
      case ASYNC_PUT -> chain(key -> library.putAsync(key, VALUE), new CompletableFuture<>());
      case ASYNC_GET -> chain(library::getAsync, new CompletableFuture<>());
    };
  }

  private CompletableFuture<?> loop(Consumer<String> call) {
    return CompletableFuture.runAsync(
        () -> {
          while (hasTime()) {
            call.accept(nextKey());
          }
        },
        Thread::startVirtualThread);
  }

  /// Starts each call in the callback of the previous one.
  private CompletableFuture<?> chain(
      Function<String, CompletableFuture<?>> call, CompletableFuture<Boolean> done) {
    var unused =
        call.apply(nextKey())
            .whenComplete(
                (result, failure) -> {
                  if (failure != null) {
                    done.completeExceptionally(failure);
                  } else if (hasTime()) {
                    var unusedDone = chain(call, done);
                  } else {
                    done.complete(true);
                  }
                });
    return done;
  }

  private boolean hasTime() {
    return System.nanoTime() - deadlineNanos < 0;
  }

  private String nextKey() {
    return "key/" + operations.getAndIncrement() % KEYS;
  }
}
