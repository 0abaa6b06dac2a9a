package io.kvorum.e2e;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/// An archive of the classes that the packaged server loads at its start. It halves the CPU time of
/// a start, and the tests start hundreds of servers.
final class ClassArchive {
  private ClassArchive() {}

  /// Returns the archive for servers that run with these options and this jar. The first caller
  /// after a build creates it. Other callers wait, in this process and in others.
  static Path of(List<String> java, String jar) throws IOException {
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
    List<String> training = new ArrayList<>(java);
    training.addAll(
        List.of(
            "-XX:ArchiveClassesAtExit=" + archive,
            "-cp",
            jar,
            "io.kvorum.cli.server.StartUpTraining",
            data.toString()));
    Process process =
        new ProcessBuilder(training)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      if (process.waitFor() != 0 || !Files.exists(archive)) {
        throw new IOException("cannot make " + archive + " by " + training);
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      throw new IOException("interrupted", e);
    } finally {
      Directories.delete(data);
    }
  }
}
