package io.kvorum.simulation;

import io.kvorum.common.FileOperations;
import io.kvorum.simulation.machine.SimulatorJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The entry point of `e2e/sim`, which runs a [SeedRunner] in a JVM that is set up for it.
final class Sim {
  private Sim() {}

  static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("kvorum-sim");
    Process runner = command(directory, List.of(arguments)).inheritIO().start();
    Runtime.getRuntime().addShutdownHook(new Thread(runner::destroyForcibly));
    int status = runner.waitFor();
    FileOperations.deleteTree(directory);
    System.exit(status);
  }

  static ProcessBuilder command(Path directory, List<String> arguments) throws IOException {
    List<String> command = SimulatorJvm.command(SeedRunner.class, directory);
    if (!String.join(" ", arguments).matches(".*(--calls|--seeds \\d{3}|--seconds \\d{4}).*")) {
      command.add(1, "-XX:TieredStopAtLevel=1"); // C2 needs several minutes to pay off
    }
    command.addAll(arguments);
    return new ProcessBuilder(command);
  }
}
