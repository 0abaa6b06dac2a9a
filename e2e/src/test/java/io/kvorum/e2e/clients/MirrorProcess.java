package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A running `kvorum mirror` process and its output.
final class MirrorProcess implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final Pattern SYNC_POINT =
      Pattern.compile("source_revision=([0-9]+) revision=([0-9]+)");

  private final Process process;
  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final Thread reader;

  private MirrorProcess(Process process) {
    this.process = process;
    this.reader = Thread.ofVirtual().unstarted(this::read);
  }

  static MirrorProcess start(Path directory, String... flags) throws IOException {
    List<String> arguments = new ArrayList<>(List.of("mirror"));
    arguments.addAll(List.of(flags));
    MirrorProcess mirror =
        new MirrorProcess(ExternalProgram.kvorumCtl(directory).startReadable(arguments));
    mirror.reader.start();
    return mirror;
  }

  private void read() {
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      output.lines().forEach(lines::add);
    } catch (IOException e) {
      lines.add("(its output cannot be read: " + e + ")");
    }
  }

  /// Waits until the initial sync is complete and the mirror is following the source.
  MirrorProcess awaitFollowing() throws InterruptedException {
    return awaitLine("in sync at revision ");
  }

  MirrorProcess awaitLine(String prefix) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (lines.stream().noneMatch(line -> line.startsWith(prefix))) {
      assertThat(process.isAlive()).as("%s", lines).isTrue();
      assertThat(System.nanoTime()).as("%s", lines).isLessThan(deadlineNanos);
      TimeUnit.MILLISECONDS.sleep(20);
    }
    return this;
  }

  /// A source revision and a destination revision at which the mirrored keys are identical.
  record SyncPoint(long sourceRevision, long revision) {}

  /// Stops the mirror gracefully and returns the revisions it prints.
  SyncPoint stop() throws InterruptedException {
    terminate();
    assertThat(awaitExit()).as("%s", lines).isZero();
    Matcher last = SYNC_POINT.matcher(lines.getLast());
    assertThat(last.matches()).as("%s", lines).isTrue();
    return new SyncPoint(Long.parseLong(last.group(1)), Long.parseLong(last.group(2)));
  }

  /// Sends SIGTERM.
  void terminate() {
    boolean _ = process.toHandle().destroy(); // `process.destroy` would close its output
  }

  /// Waits for the mirror to exit with an error and returns its last line.
  String awaitFailure() throws InterruptedException {
    assertThat(awaitExit()).as("%s", lines).isOne();
    return lines.getLast();
  }

  private int awaitExit() throws InterruptedException {
    assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).as("%s", lines).isTrue();
    reader.join();
    return process.exitValue();
  }

  List<String> lines() {
    return lines;
  }

  /// Sends SIGKILL and waits for the process to exit.
  @Override
  public void close() {
    boolean _ = process.toHandle().destroyForcibly();
    process.onExit().join();
  }
}
