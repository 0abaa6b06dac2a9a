package io.kvorum.cli.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Tells whether a signal that this process has received has reached its child too.
///
/// A terminal sends Ctrl-C to the whole process group, and so do `timeout` and a shell's `kill %1`.
/// systemd signals every process of a unit. Passing such a signal on would interrupt the clean-up
/// that it has started. But `kill PID` reaches only this process, and has to be passed on. The two
/// look the same to their receiver, so this class keeps another child, an idle `cat`, which dies of
/// any signal that was not meant for this process alone. It also exits when this process does.
public final class SignalWitness implements AutoCloseable {
  /// Some senders signal the main process first, and then the rest. A much longer wait would delay
  /// a signal that has to be passed on.
  private static final long SPREAD_MILLIS = 100;

  private final Process cat;

  private SignalWitness(Process cat) {
    this.cat = cat;
  }

  public static SignalWitness start() {
    try {
      return new SignalWitness(new ProcessBuilder("cat").start());
    } catch (IOException e) {
      throw new CommandException(String.valueOf(e.getMessage()));
    }
  }

  /// Returns whether the signal has reached `child`. A child such as `timeout` leaves the process
  /// group, and is then out of the terminal's reach.
  public boolean hasReached(ProcessHandle child) {
    Optional<String> group = processGroup(child);
    return (group.isEmpty() || group.equals(processGroup(ProcessHandle.current())))
        && wasSignaled();
  }

  /// On a busy machine, `cat` may not have run since the signal, but it cannot echo anything more.
  private boolean wasSignaled() {
    try {
      if (cat.waitFor(SPREAD_MILLIS, TimeUnit.MILLISECONDS)) {
        return true;
      }
      cat.getOutputStream().write('\n');
      cat.getOutputStream().flush();
      return cat.getInputStream().read() < 0;
    } catch (IOException _) {
      return true; // it has closed the pipe
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /// Returns empty if the process is gone, or the system is not Linux.
  private static Optional<String> processGroup(ProcessHandle process) {
    try {
      // pid (name) state parent group ...
      String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"), ISO_8859_1);
      return Optional.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[2]);
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    cat.destroy();
  }
}
