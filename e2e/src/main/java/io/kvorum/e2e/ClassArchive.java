package io.kvorum.e2e;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/// A class data sharing (CDS) archive for the packaged server. It halves startup CPU time, which
/// adds up because the tests start hundreds of servers.
final class ClassArchive {
  private ClassArchive() {}

  /// Returns the archive for the given JVM options and jar, creating it if it is missing or older
  /// than the jar. Concurrent callers, in this or other processes, block until it is ready.
  static Path getOrCreate(List<String> java, String jar) throws IOException {
    Path target = Path.of(System.getProperty("kvorum.root", "."), "target").toAbsolutePath();
    Path archive = target.resolve("server-classes.jsa");
    Files.createDirectories(target);
    synchronized (ClassArchive.class) {
      try (FileChannel file =
              FileChannel.open(
                  target.resolve("server-classes.lock"),
                  StandardOpenOption.CREATE,
                  StandardOpenOption.WRITE);
          FileLock _ = file.lock()) {
        if (!isNewerThan(archive, jar)) {
          create(archive, java, jar);
        }
      }
    }
    return archive;
  }

  private static boolean isNewerThan(Path archive, String jar) throws IOException {
    if (!Files.exists(archive)) {
      return false;
    }
    return Files.getLastModifiedTime(Path.of(jar)).compareTo(Files.getLastModifiedTime(archive))
        < 0;
  }

  private static void create(Path archive, List<String> java, String jar) throws IOException {
    Path data = Files.createTempDirectory("training");
    List<String> trainingCommand = new ArrayList<>(java);
    trainingCommand.addAll(
        List.of(
            "-XX:ArchiveClassesAtExit=" + archive,
            "-cp",
            jar,
            "io.kvorum.cli.server.StartupTraining",
            data.toString()));
    Process process =
        new ProcessBuilder(trainingCommand)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      if (process.waitFor() != 0 || !Files.exists(archive)) {
        throw new IOException("failed to create " + archive + " with command " + trainingCommand);
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      throw new IOException("interrupted", e);
    } finally {
      Directories.delete(data);
    }
  }
}
