package io.kvorum.simulation.migration;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.simulation.migration.Platform.Image;
import io.kvorum.simulation.migration.Platform.Job;
import io.kvorum.simulation.migration.Platform.Machine;
import io.kvorum.simulation.migration.Platform.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What an operator can do to a site. None of it has to succeed.
final class Procedures {
  private static final long COMMAND_MILLIS = 60_000;

  /// How long a call whose outcome is unknown can still take effect.
  private static final long LATE_CALL_MILLIS = 60_000;

  private final Platform platform;
  private final Ledger ledger;
  private final Site site;
  private final List<Job> commands = new ArrayList<>();
  private final List<Copy> volumes = new ArrayList<>();
  private Optional<ByteString> backup = Optional.empty();
  private long lateDisarmMillis;

  /// The volumes of all servers, in order.
  private record Copy(List<Server.Volume> descriptions, List<Image> images) {}

  Procedures(Platform platform, Ledger ledger, Site site) {
    this.platform = platform;
    this.ledger = ledger;
    this.site = site;
  }

  Site site() {
    return site;
  }

  /// Returns what the last command has printed.
  String lastOutput() {
    return commands.isEmpty() ? "" : commands.getLast().output();
  }

  void killCommands() {
    commands.forEach(Job::kill);
  }

  /// Runs a planned promotion, and leaves it running if it gets stuck.
  ///
  /// @param cutover runs on the calling thread, and returns whether it has succeeded
  void promote(BooleanSupplier cutover, String... flags) {
    AtomicBoolean isDrained = new AtomicBoolean();
    AtomicLong cutoverMillis = new AtomicLong(Long.MAX_VALUE);
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    BooleanSupplier prompt =
        () -> {
          isDrained.set(true);
          if (result.join()) {
            cutoverMillis.set(platform.nowMillis() + 1);
            platform.sleep(2);
          }
          return result.join();
        };
    long bump = Ledger.UNCONFIRMED_BUMP * platform.random().nextInt(1, 30_000);
    Job command =
        startPromote(
            Optional.of(prompt),
            Stream.concat(Stream.of(flags), Stream.of("--bump-revision=" + bump))
                .toArray(String[]::new));
    ledger.onPromotion(new Ledger.Promotion(site, command, cutoverMillis));
    if (platform.chance(0.2)) { // the next action then races with the fence
      awaitProgress(command, () -> command.output().contains("fencing the source"));
      result.complete(true);
      return;
    }
    awaitProgress(command, isDrained::get);
    result.complete(!isDrained.get() || cutover.getAsBoolean());
    if (platform.chance(0.7)) {
      awaitProgress(command, () -> false);
    }
  }

  void abort() {
    awaitProgress(startPromote(Optional.empty(), "--abort"), () -> false);
  }

  void acceptUsers() {
    awaitProgress(startPromote(Optional.empty(), "--accept-users"), () -> false);
  }

  void force() {
    long bump = Ledger.FORCE_BUMP * platform.random().nextInt(1, 100_000);
    ledger.onForcedPromotion();
    Job command = startPromote(Optional.empty(), "--force", "--bump-revision=" + bump);
    platform.await(15_000, () -> !command.isRunning());
  }

  private Job startPromote(Optional<BooleanSupplier> cutover, String... flags) {
    platform.record("promote", site + " " + List.of(flags));
    List<String> arguments = new ArrayList<>(List.of(flags));
    arguments.addAll(
        List.of(
            "--endpoints=" + site.join(Machine::clientUrl),
            "--user=" + Server.ROOT,
            "--drain-timeout=5s"));
    commands.add(platform.promote(arguments, cutover));
    return commands.getLast();
  }

  private void awaitProgress(Job command, BooleanSupplier condition) {
    platform.await(8_000, () -> condition.getAsBoolean() || !command.isRunning());
  }

  /// Lists the alarms, and has the ledger check them.
  @CanIgnoreReturnValue
  List<AlarmMember> listAlarms() {
    Optional<List<AlarmMember>> alarms =
        site.anyServer()
            .call(client -> client.maintenance().alarms())
            .map(AlarmResponse::getAlarmsList);
    alarms.ifPresent(active ->
        ledger.checkFences(
            site, active.stream().map(AlarmMember::getMemberID).collect(Collectors.toSet())));
    return alarms.orElse(List.of());
  }

  /// Runs `etcdctl alarm disarm` on the operator's own responsibility.
  void disarm() {
    for (AlarmMember alarm : listAlarms()) {
      platform.record("disarm", site.toString());
      ledger.onDisarm(site, platform.nowMillis() + LATE_CALL_MILLIS);
      if (site.anyServer().call(client -> client.maintenance().disarm(alarm)).isEmpty()) {
        lateDisarmMillis = platform.nowMillis() + LATE_CALL_MILLIS;
      }
      ledger.onDisarm(site, Math.max(lateDisarmMillis, platform.nowMillis()));
      listAlarms();
    }
  }

  /// Runs `etcdctl alarm disarm` because Kvorum has said so, which excuses no loss.
  void disarmAsAdvised() {
    listAlarms()
        .forEach(alarm -> site.anyServer().call(client -> client.maintenance().disarm(alarm)));
  }

  /// Creates enough revisions to overtake a standby after a rollback, and leaves no key behind.
  void churn() {
    Server server = site.anyServer();
    for (int i = 0; i < 25 && server.call(client -> client.kv().put("x", "")).isPresent(); i++) {
      server.call(client -> client.kv().delete("x"));
    }
  }

  void compact() {
    Server server = site.anyServer();
    server
        .call(client -> client.kv().get("w"))
        .flatMap(head -> server.call(client -> client.kv().compact(head.getHeader().getRevision())))
        .ifPresent(_ -> platform.record("compact", site.toString()));
  }

  void changeAuth() {
    Server server = site.anyServer();
    if (server.call(client -> client.auth().addRole("role" + platform.nowMillis())).isEmpty()) {
      return;
    }
    platform.record("change auth", site.toString());
    if (platform.chance(0.6)) {
      server.call(client -> client.auth().addUser("root", Server.PASSWORD));
      server.call(client -> client.auth().grantRole("root", "root"));
      server.call(client -> client.auth().enable());
    } else {
      server.call(client -> client.auth().disable());
    }
  }

  void saveVolumes() {
    platform.record("save volumes", site.toString());
    List<Server> servers = site.servers();
    volumes.add(
        new Copy(
            servers.stream().map(Server::describeVolume).toList(),
            platform.saveImages(servers.stream().map(Server::machine).toList())));
  }

  /// Puts copies from one time back, instead of the current files or over them.
  void rollBack(List<Server> servers, boolean keepsOtherFiles) {
    if (volumes.isEmpty()) {
      return;
    }
    int anyIndex =
        platform.chance(0.5) ? volumes.size() - 1 : platform.random().nextInt(volumes.size());
    int index = keepsOtherFiles ? 0 : anyIndex; // the first copy is etcd's
    servers.forEach(Server::kill);
    for (Server server : servers) {
      int position = site.servers().indexOf(server);
      Server.Volume volume = volumes.get(index).descriptions().get(position);
      platform.record(keepsOtherFiles ? "unpack over" : "roll back", server + " to copy " + index);
      if (!keepsOtherFiles) {
        server.wipe();
      }
      server.unpack(volumes.get(index).images().get(position));
      site.onDamage(server, volume.keys(), server.isEvidentlyOld(volume));
    }
  }

  void saveBackup() {
    List<ByteString> chunks = new CopyOnWriteArrayList<>();
    site.anyServer()
        .call(client -> client.maintenance().snapshot(chunk -> chunks.add(chunk.getBlob())))
        .ifPresent(_ -> backup = Optional.of(ByteString.copyFrom(chunks)));
  }

  /// Replaces all data with the last backup, and leaves the servers stopped.
  void restore() {
    if (backup.isEmpty()) {
      return;
    }
    boolean isBumped = platform.chance(0.5);
    site.stopAll();
    for (Server server : site.servers()) {
      site.wipe(server);
      List<String> arguments =
          new ArrayList<>(
              List.of(
                  "restore",
                  upload(server, backup.orElseThrow()),
                  "--name=" + server,
                  "--initial-cluster=" + site.initialCluster(),
                  "--initial-advertise-peer-urls=" + server.machine().peerUrl()));
      if (isBumped) {
        arguments.addAll(List.of("--bump-revision=1000", "--mark-compacted"));
      } else if (site.program() == Program.KVORUM) {
        arguments.add("--bump-revision=0");
      }
      snapshot(server, site.program(), arguments);
    }
  }

  /// Saves a backup of a stopped server as the last backup, and returns whether that has worked.
  boolean saveOffline(Server server, String... flags) {
    Path file = backupFile(server);
    List<String> arguments =
        Stream.concat(Stream.of("save", file.toString()), Stream.of(flags)).toList();
    if (!snapshot(server, Program.KVORUM, arguments).contains("Snapshot saved")) {
      return false;
    }
    try {
      backup = Optional.of(ByteString.copyFrom(Files.readAllBytes(file)));
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Hands the stopped servers back to etcd, with the backup of `origin`.
  ///
  /// @return a server that has refused, because it has newer data
  Optional<Server> revertAll(Server origin) {
    if (saveOffline(origin)) {
      for (Server server : platform.shuffled(site.servers())) {
        if (snapshot(
                server, Program.KVORUM, List.of("revert", upload(server, backup.orElseThrow())))
            .contains("save a backup here")) {
          return Optional.of(server);
        }
      }
    }
    return Optional.empty();
  }

  /// Hands one server back to etcd, without a backup.
  void revert(Server server) {
    server.stop();
    snapshot(server, Program.KVORUM, List.of("revert"));
  }

  /// Replaces a member, provided that the others have a quorum.
  void rejoin(Server server) {
    List<Server> others = site.servers().stream().filter(it -> !it.equals(server)).toList();
    server.stop();
    if (others.isEmpty() || !site.awaitServing(others, 4_000)) {
      return;
    }
    site.wipe(server);
    Server peer = platform.anyOf(others);
    peer.call(client -> client.members().list()).stream()
        .flatMap(response -> response.getMembersList().stream())
        .filter(member -> member.getPeerURLsList().contains(server.machine().peerUrl()))
        .forEach(member -> peer.call(client -> client.members().remove(member.getID())));
    site.useJoin(server);
    site.start(server);
  }

  /// Rebuilds the cluster from one member, provided that none serves. As the runbook demands, the
  /// other members' old directories never return.
  void forceNewCluster(Server survivor) {
    long startMillis = platform.nowMillis();
    if (platform.await(
        3_000, () -> site.servers().stream().anyMatch(it -> it.hasServedSince(startMillis)))) {
      return;
    }
    site.stopAll();
    volumes.clear();
    for (Server server : site.servers()) {
      if (!server.equals(survivor)) {
        site.wipe(server);
        site.useJoin(server);
      }
    }
    site.setProgram(Program.KVORUM);
    // The ledger would take a bump for that of a forced promotion, which excuses a loss.
    site.start(
        survivor,
        Program.KVORUM,
        Map.of("force-new-cluster", "true", "force-new-cluster-bump", "0"));
    site.settle(8_000);
  }

  @CanIgnoreReturnValue
  private String snapshot(Server server, Program program, List<String> arguments) {
    Machine machine = server.machine();
    Job command =
        machine.snapshot(
            program,
            Stream.concat(arguments.stream(), Stream.of("--data-dir=" + machine.dataDirectory()))
                .toList());
    commands.add(command);
    if (!platform.await(COMMAND_MILLIS, () -> !command.isRunning())) {
      throw new AssertionError("LIVENESS: snapshot " + arguments + " does not end");
    }
    platform.record("snapshot " + arguments.getFirst(), server + ": " + command.output().strip());
    return command.output();
  }

  private static Path backupFile(Server server) {
    return server.machine().dataDirectory().resolveSibling("backup.db");
  }

  private static String upload(Server server, ByteString contents) {
    try {
      return Files.write(backupFile(server), contents.toByteArray()).toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
