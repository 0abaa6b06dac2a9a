package io.kvorum.benchmarks.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.file.Path;
import java.util.List;

/// Runs one [GreedyWorkload] at a time over a single connection in a child JVM, so that it shares
/// no threads or garbage collector with the caller. The child is reused across rounds to stay warm,
/// and exits with its parent. Not thread-safe.
public final class GreedyClient {
  private final Writer commands;
  private final BufferedReader replies;

  /// The results of a workload, from its start to its last response.
  public record Result(double operationsPerSecond, long errors) {}

  public GreedyClient() throws IOException {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xms512m",
                "-XX:MaxDirectMemorySize=4g", // gRPC buffers every response until it is complete
                "-Dslf4j.internal.verbosity=ERROR",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                System.getProperty("java.class.path"),
                GreedyClient.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    commands = child.outputWriter(UTF_8);
    replies = child.inputReader(UTF_8);
  }

  /// Starts the workload and returns once it is running.
  public void start(GreedyWorkload greedyWorkload, String endpoint, String token)
      throws IOException {
    var _ = send(greedyWorkload + " " + endpoint + " " + token);
  }

  /// Stops the workload and waits for in-flight requests.
  public Result stop() throws IOException {
    String[] fields = send("stop").split(" ", -1);
    return new Result(Double.parseDouble(fields[0]), Long.parseLong(fields[1]));
  }

  private String send(String command) throws IOException {
    commands.write(command + "\n");
    commands.flush();
    String reply = replies.readLine();
    if (reply == null) {
      throw new IOException("the greedy client has exited");
    }
    return reply;
  }

  /// The child's entry point. Replies to each command with one line until standard input is closed.
  public static void main(String[] arguments) {
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    int status = 1;
    try {
      for (String line = commands.readLine(); line != null; line = commands.readLine()) {
        String[] tokens = line.split(" ", -1);
        GreedyWorkload greedyWorkload = GreedyWorkload.valueOf(tokens[0]);
        LoadPlan plan = LoadPlan.closedLoop(List.of(tokens[1]), 1, greedyWorkload.inFlight());
        run(
            plan.withSecurity(ConnectionSecurity.withToken(tokens[2])),
            greedyWorkload.workload(),
            commands);
      }
      status = 0;
    } catch (IOException | InterruptedException | RuntimeException e) {
      System.err.println("greedy client: " + e);
    } finally {
      System.exit(status); // the event loops would keep the JVM alive
    }
  }

  private static void run(LoadPlan plan, Workload workload, BufferedReader commands)
      throws IOException, InterruptedException {
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      LoadGenerator.RunningWorkload runningWorkload = generator.start(workload);
      long startNanos = System.nanoTime();
      System.out.println("started");
      if (commands.readLine() == null) {
        return;
      }
      long unfinished = runningWorkload.stop();
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      LoadStats stats = generator.collectStatsAt(System.nanoTime());
      if (stats.failed() + unfinished > 0) {
        System.err.printf("greedy client: %s, %d unfinished%n", stats.failures(), unfinished);
      }
      System.out.println(stats.operations() / seconds + " " + (stats.failed() + unfinished));
    }
  }
}
