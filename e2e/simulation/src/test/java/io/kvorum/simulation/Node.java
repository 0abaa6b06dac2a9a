package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.NO_UNEXPLAINED_FAILURE;

import io.kvorum.admin.AdminFeature;
import io.kvorum.adoption.AdoptionFeature;
import io.kvorum.archive.ArchiveFeature;
import io.kvorum.archive.ArchiveProvider;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.FlushGate;
import io.kvorum.mvcc.rocks.MemoryEngine;
import io.kvorum.mvcc.rocks.MemoryRows;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.ServerHooks;
import io.kvorum.server.lifecycle.FailureKind;
import io.kvorum.server.member.StartupException;
import io.kvorum.simulation.check.AppliedHistory;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.workload.Client;
import io.kvorum.standby.StandbyFeature;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// A host that runs a server, and restarts it whenever it exits, unless it is being held down.
final class Node {
  static final String DATA_DIRECTORY = "/data";

  static final String PARTIAL_FLUSH = "flushed in the middle of a batch";
  static final String FILES_DROPPED = "dropped compacted history";
  private static final Duration MAX_STOP_TIME = Duration.ofSeconds(20);

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedHost host;
  private final Map<String, String> settings;
  private final TinyLimits limits;
  private final Supplier<Consumer<MemoryRows>> observers;
  private Optional<SimulatedProcess> process = Optional.empty();
  private Optional<KvorumServer> server = Optional.empty();
  private FlushGate flushGate = new FlushGate();
  private ServerHooks hooks;
  private int holds;
  private Predicate<Throwable> isExpectedExit = _ -> false;
  private ArchiveProvider archives = ArchiveProvider.BUILT_IN;

  /// @param observers supplies the observer for each database that is opened
  Node(SimulatedHost host, TinyLimits limits, Supplier<Consumer<MemoryRows>> observers) {
    this.host = host;
    this.limits = limits;
    this.hooks = limits;
    this.observers = observers;
    this.settings = limits.settings();
    settings.put("name", host.name());
    settings.put("data-dir", DATA_DIRECTORY);
    settings.put("listen-client-urls", clientUrl());
    settings.put("advertise-client-urls", clientUrl());
    settings.put("listen-peer-urls", peerUrl());
    settings.put("initial-advertise-peer-urls", peerUrl());
  }

  SimulatedHost host() {
    return host;
  }

  String clientUrl() {
    return "http://" + host.address().getHostAddress() + ":" + Client.PORT;
  }

  String peerUrl() {
    return "http://" + host.address().getHostAddress() + ":2380";
  }

  /// Returns the settings of the next start, which the caller can change.
  Map<String, String> settings() {
    return settings;
  }

  /// Lets the server exit with a diagnosis, as it should if its directory has been tampered with.
  void allowRefusals() {
    isExpectedExit = Node::isRefusal;
  }

  /// Lets the server exit because it has lost entries or votes (raft-M12), but for no other reason.
  void allowExitAsStale() {
    isExpectedExit = failure -> FailureKind.of(failure).isStale();
  }

  void setArchives(ArchiveProvider provider) {
    archives = provider;
  }

  void setHooks(ServerHooks replacement) {
    hooks = replacement;
  }

  int leaderPriority() {
    return Integer.parseInt(settings.getOrDefault("leader-priority", "0"));
  }

  /// Returns the process, if it is running.
  Optional<SimulatedProcess> process() {
    return process.filter(SimulatedProcess::isAlive);
  }

  /// Returns the Raft status, once the running process has served clients.
  Optional<RaftStatus> status() {
    return process().flatMap(_ -> server).map(running -> running.admin().status());
  }

  /// Returns the last entry that the serving process has both applied and synced, or 0.
  long durablyAppliedIndex() {
    return status().map(raft -> Math.min(raft.appliedIndex(), flushGate.logIndex())).orElse(0L);
  }

  /// Returns whether the disk holds a snapshot that no comparison has confirmed (raft-S12).
  boolean isCopy() {
    Path member = host.disk().getPath(DATA_DIRECTORY, "member");
    Path record = member.resolve("confirmed-index");
    try {
      long index = Files.exists(record) ? Long.parseLong(Files.readString(record).strip()) : 0;
      String lastConfirmed = "db-%016x".formatted(index);
      return FileOperations.list(member).stream()
          .map(path -> String.valueOf(path.getFileName()))
          .anyMatch(name -> name.startsWith("db-") && name.compareTo(lastConfirmed) > 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Reads a copy of the disk, so that no other thread runs in the meantime.
  KnownPeers knownPeers() {
    Path member = host.disk().copy().getPath(DATA_DIRECTORY, "member");
    try {
      StoreIdentity store =
          StoreIdentity.read(member.resolve(StoreIdentity.FILE_NAME)).orElseThrow();
      return KnownPeers.open(DirectoryFiles.openDirectory(member), store.storeUuid());
    } catch (IOException | DataDirectoryException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Starts the server if it has exited.
  void supervise() {
    if (holds == 0 && process().isEmpty()) {
      SimulatedProcess started = host.newProcess();
      process = Optional.of(started);
      server = Optional.empty();
      host.disk().setEngineHooks(() -> new EngineHooks(observers.get()));
      started.start("main", () -> run(started));
    }
  }

  private void run(SimulatedProcess self) {
    try {
      KvorumServer started =
          KvorumServer.builder()
              .features(
                  List.of(
                      new AdoptionFeature(),
                      new StandbyFeature(limits::standby),
                      new ArchiveFeature(archives),
                      new AdminFeature()))
              .setAll(settings)
              .hooks(hooks)
              .standalone()
              .onFailure(cause -> exit(self, cause))
              .onRemoval(self::kill)
              .start();
      server = Optional.of(started);
    } catch (StartupException | RuntimeException e) {
      exit(self, e);
    }
  }

  private void exit(SimulatedProcess self, Throwable cause) {
    if (self.isAlive()) {
      scheduler.timeline().record("member exited", () -> ErrorMessages.of(cause));
      self.appendToLog(ErrorMessages.of(cause) + "; " + FailureKind.of(cause).remedy().orElse(""));
      if (StorageException.kindOf(cause) != StorageException.Kind.DISK_FULL
          && !isExpectedExit.test(cause)) {
        StringWriter trace = new StringWriter();
        cause.printStackTrace(new PrintWriter(trace));
        scheduler.timeline().print(trace::toString);
        NO_UNEXPLAINED_FAILURE.check(false, "%s has exited: %s", host, ErrorMessages.of(cause));
      }
      self.kill();
    }
  }

  private static boolean isRefusal(Throwable failure) {
    return FailureKind.of(failure) != FailureKind.OTHER
        || Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
            .allMatch(it -> it instanceof Exception && !(it instanceof RuntimeException));
  }

  /// Kills the server, and keeps it down until each hold is [released][#release].
  void hold() {
    holds++;
    process().ifPresent(SimulatedProcess::kill);
  }

  /// Like [#hold], but first gives the server time to stop, as after SIGTERM.
  void holdGracefully() {
    holds++;
    process()
        .ifPresent(running -> {
          server.ifPresent(serving -> {
            Thread stop = running.start("signal", () -> close(running, serving));
            var _ = scheduler.await(MAX_STOP_TIME, () -> !stop.isAlive() || !running.isAlive());
          });
          running.kill();
        });
  }

  private void close(SimulatedProcess self, KvorumServer serving) {
    try {
      serving.close();
    } catch (IllegalStateException e) {
      exit(self, e.getSuppressed().length > 0 ? e.getSuppressed()[0] : e);
    }
  }

  void release() {
    holds--;
  }

  @Override
  public String toString() {
    return host.name();
  }

  /// Lets other threads run between any two accesses to the rows.
  private final class EngineHooks implements MemoryEngine.Hooks {
    private final Consumer<MemoryRows> observer;
    private final double yieldProbability = 1.0 / scheduler.logUniform(3, 300);
    private long appliedIndex;
    private long keysHash;
    private boolean hasUncommittedKeys;

    EngineHooks(Consumer<MemoryRows> observer) {
      this.observer = observer;
    }

    @Override
    public void onOpen(FlushGate flushes) {
      flushGate = flushes;
    }

    @Override
    public void onAccess() {
      if (scheduler.chance(yieldProbability)) {
        scheduler.sleep(1);
      }
    }

    @Override
    public void onDiskRead() {
      host.disk().read();
    }

    @Override
    public void onRows(MemoryRows rows) {
      long index = MetaTable.state(rows).appliedIndex();
      hasUncommittedKeys = index == appliedIndex && rows.hash(ColumnFamily.LATEST) != keysHash;
      appliedIndex = index;
      keysHash = rows.hash(ColumnFamily.LATEST);
      observer.accept(rows);
    }

    @Override
    public void onFilesDropped(MemoryRows durableRows) {
      AppliedHistory.checkRetained(durableRows);
      scheduler.timeline().count(FILES_DROPPED);
    }

    @Override
    public boolean isCached() {
      return !scheduler.chance(0.02);
    }

    @Override
    public boolean isMemtableFull() {
      boolean isFull = scheduler.chance(hasUncommittedKeys ? 0.2 : 0.002);
      if (isFull && hasUncommittedKeys) {
        scheduler.timeline().count(PARTIAL_FLUSH);
      }
      return isFull;
    }
  }
}
