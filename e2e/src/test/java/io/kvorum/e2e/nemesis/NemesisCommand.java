package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.ServerKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// The `e2e/nemesis` command. Executes runs sequentially until one finds a violation.
final class NemesisCommand {
  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;
  private static final List<String> OPTIONS =
      List.of(
          "seed",
          "base",
          "runs",
          "seconds",
          "members",
          "server",
          "profile",
          "ledger",
          "commit",
          "faults",
          "minutes",
          "directory");

  private final Map<String, String> options;

  private NemesisCommand(Map<String, String> options) {
    this.options = options;
  }

  /// Exits with status 0 if no run found a violation.
  public static void main(String[] args) throws IOException, InterruptedException {
    try {
      boolean isClean = new NemesisCommand(parse(args)).run();
      System.exit(isClean ? 0 : EXIT_FAILURE);
    } catch (IllegalArgumentException misuse) {
      System.err.println("nemesis: " + misuse.getMessage());
      System.exit(EXIT_USAGE);
    }
  }

  private static Map<String, String> parse(String[] args) {
    Map<String, String> options = new HashMap<>();
    Iterator<String> rest = List.of(args).iterator();
    while (rest.hasNext()) {
      String arg = rest.next();
      String name = arg.startsWith("--") ? arg.substring(2) : "";
      if (OPTIONS.contains(name) && rest.hasNext()) {
        options.put(name, rest.next());
      } else {
        throw new IllegalArgumentException("cannot read " + arg);
      }
    }
    return options;
  }

  private boolean run() throws IOException, InterruptedException {
    long seed = Long.decode(option("seed", option("base", "1")));
    boolean isTimed = options.containsKey("minutes");
    int runs = isTimed ? Integer.MAX_VALUE : Integer.parseInt(option("runs", "1"));
    long endNanos =
        System.nanoTime() + TimeUnit.MINUTES.toNanos(Long.parseLong(option("minutes", "0")));
    Set<FaultKind> faults = FaultKind.select(option("faults", "all"));
    int members = Integer.parseInt(option("members", "3"));
    Duration duration = Duration.ofSeconds(Long.parseLong(option("seconds", "60")));
    ServerKind kind = ServerKind.valueOf(option("server", ServerKind.KVORUM.name()));
    Profile profile = Profile.valueOf(option("profile", "minimal").toUpperCase(Locale.ROOT));
    Optional<Path> ledger = Optional.ofNullable(options.get("ledger")).map(Path::of);
    Path parent =
        Files.createDirectories(Path.of(option("directory", System.getProperty("java.io.tmpdir"))))
            .toRealPath();
    Deque<FaultKind> upcoming = new ArrayDeque<>();
    List<Report> reports = new ArrayList<>();
    boolean isClean = true;
    for (int i = 0; isClean && i < runs && (!isTimed || System.nanoTime() < endNanos); i++) {
      NemesisRun.Settings settings =
          new NemesisRun.Settings(kind, members, seed + i, duration, profile, faults);
      Report report = NemesisRun.run(settings, parent, upcoming);
      System.out.print(report.summary());
      if (ledger.isPresent()) {
        String today = LocalDate.now(ZoneOffset.UTC).toString();
        Files.writeString(
            ledger.get(),
            report.row(today, option("commit", "unknown")),
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
      }
      reports.add(report);
      isClean = report.violations().isEmpty();
    }
    if (reports.size() > 1) {
      System.out.print(Report.total(reports));
    }
    return isClean;
  }

  private String option(String name, String defaultValue) {
    return options.getOrDefault(name, defaultValue);
  }
}
