package io.kvorum.simulation.machine;

import java.io.PrintStream;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/// What happened in a run: the members' logs, the faults, and the clients' calls. It counts the
/// events by name, and prints them if the run is a replay.
public final class Timeline {
  private final Optional<PrintStream> out;
  private final SortedMap<String, Long> counts = new TreeMap<>();
  private final SortedMap<String, Runnable> triggers = new TreeMap<>();

  public Timeline(Optional<PrintStream> out) {
    this.out = out;
  }

  /// Counts an event, and prints it with its details.
  public void record(String event, Supplier<String> details) {
    count(event);
    print(() -> event + " " + details.get());
  }

  public void count(String event) {
    counts.merge(event, 1L, Long::sum);
    Runnable action = triggers.remove(event);
    if (action != null) {
      action.run();
    }
  }

  /// Runs `action` once, on the thread that next records `event`.
  public void onNext(String event, Runnable action) {
    triggers.put(event, action);
  }

  /// Prints a line, with the time and the calling thread. `line` must have no side effects.
  public void print(Supplier<String> line) {
    if (out.isPresent()) {
      Thread thread = Thread.currentThread();
      out.get()
          .printf(
              "%11.6f %-8s %-14s %s%n",
              Scheduler.current().nowNanos() / 1e9,
              thread.isVirtual() ? SimulatedProcess.current().host() : "",
              thread.getName(),
              line.get());
    }
  }

  public SortedMap<String, Long> counts() {
    return counts;
  }
}
