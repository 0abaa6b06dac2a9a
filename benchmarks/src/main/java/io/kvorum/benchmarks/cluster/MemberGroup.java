package io.kvorum.benchmarks.cluster;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerKind;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.ClusterGrpc.ClusterBlockingStub;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/// A group of members that run the same program. They reach each other directly, because the
/// proxies of [io.kvorum.e2e.cluster.Cluster] would use a part of the machine. While the members
/// are stopped, their data can be saved and restored. Used by one thread.
public final class MemberGroup implements AutoCloseable {
  private static final Duration CONNECTING = Duration.ofSeconds(30);

  private final List<String> program;
  private final Path directory;
  private final List<String> flags;
  private final List<GroupMember> members = new ArrayList<>();
  private final List<GroupMember> all = new CopyOnWriteArrayList<>(); // with those added later

  /// Creates a group.
  ///
  /// @param flags further flags for all members
  public MemberGroup(ServerKind kind, int size, Path directory, List<String> flags)
      throws IOException {
    this(kind.command(), size, directory, flags);
  }

  /// Creates a group.
  ///
  /// @param program the command line of a server without flags
  /// @param flags further flags for all members
  public MemberGroup(List<String> program, int size, Path directory, List<String> flags)
      throws IOException {
    this.program = List.copyOf(program);
    this.directory = directory;
    this.flags = List.copyOf(flags);
    for (int i = 0; i < size; i++) {
      members.add(newMember(i));
    }
    Runtime.getRuntime()
        .addShutdownHook(Thread.ofPlatform().unstarted(() -> all.forEach(GroupMember::kill)));
  }

  private GroupMember newMember(int index) throws IOException {
    String name = "n" + (index + 1);
    GroupMember member = new GroupMember(program, name, directory.resolve(name));
    all.add(member);
    return member;
  }

  public GroupMember member(int index) {
    return members.get(index);
  }

  /// Starts these members, and waits until all of them are healthy.
  public void start(List<GroupMember> which) throws IOException {
    for (GroupMember member : which) {
      startOnly(member);
    }
    for (GroupMember member : which) {
      member.awaitHealthy();
    }
  }

  /// Starts one of the first members, and does not wait until it is healthy.
  void startOnly(GroupMember member) throws IOException {
    member.start(founders(members), "new", flags);
  }

  public List<GroupMember> members() {
    return List.copyOf(members);
  }

  private static String founders(List<GroupMember> members) {
    return members.stream().map(GroupMember::founder).collect(Collectors.joining(","));
  }

  /// Returns the leader.
  public GroupMember leader() throws IOException {
    List<GroupMember> running = members.stream().filter(GroupMember::isRunning).toList();
    return running.get(
        PacedWriters.leaderAmong(running.stream().map(GroupMember::endpoint).toList())
            .orElseThrow(() -> new IOException("there is no leader")));
  }

  /// A member that was added to the first ones.
  record Newcomer(GroupMember member, long id) {}

  /// Adds a voting member, but does not start it. Both servers accept a new member only when the
  /// others have been connected for some seconds, so this method waits for that.
  Newcomer add() throws IOException, InterruptedException {
    GroupMember newcomer = newMember(members.size());
    Directories.delete(newcomer.data());
    ManagedChannel channel = PacedWriters.channel(leader().endpoint());
    try {
      ClusterBlockingStub cluster = ClusterGrpc.newBlockingStub(channel);
      MemberAddRequest request =
          MemberAddRequest.newBuilder().addPeerURLs(newcomer.peerUrl()).build();
      long deadline = System.nanoTime() + CONNECTING.toNanos();
      while (true) {
        try {
          return new Newcomer(newcomer, cluster.memberAdd(request).getMember().getID());
        } catch (StatusRuntimeException refused) {
          if (System.nanoTime() - deadline > 0) {
            throw refused;
          }
          Thread.sleep(CONNECTING.toMillis() / 100);
        }
      }
    } finally {
      channel.shutdownNow();
    }
  }

  void start(Newcomer newcomer) throws IOException {
    List<GroupMember> cluster = new ArrayList<>(members);
    cluster.add(newcomer.member());
    newcomer.member().start(founders(cluster), "existing", flags);
  }

  /// Stops the member, and removes it from the cluster.
  void remove(Newcomer newcomer) throws IOException, InterruptedException {
    newcomer.member().stop();
    ManagedChannel channel = PacedWriters.channel(leader().endpoint());
    try {
      var _ =
          ClusterGrpc.newBlockingStub(channel)
              .memberRemove(MemberRemoveRequest.newBuilder().setID(newcomer.id()).build());
    } finally {
      channel.shutdownNow();
    }
    Directories.delete(newcomer.member().data());
  }

  /// Kills all members, and deletes their data.
  public void wipe() throws IOException {
    for (GroupMember member : members) {
      member.kill();
      Directories.delete(member.data());
    }
  }

  /// Stops all members in an orderly way.
  public void stop() throws InterruptedException {
    for (GroupMember member : members) {
      member.stop();
    }
  }

  /// Saves the data of all members, which must be stopped.
  void save() throws IOException {
    for (GroupMember member : members) {
      copyTree(member.data(), member.saved());
    }
  }

  /// Creates the data of the first member from a backup.
  ///
  /// @param tool the command line of the program that restores it, without arguments
  void restoreBackup(List<String> tool, Path backup) throws IOException, InterruptedException {
    GroupMember member = members.getFirst();
    Directories.delete(member.data());
    List<String> command = new ArrayList<>(tool);
    command.add(backup.toString());
    command.add("--data-dir=" + member.data());
    command.add("--name=" + member.founder().replaceFirst("=.*", ""));
    command.add("--initial-cluster=" + member.founder());
    command.add("--initial-advertise-peer-urls=" + member.peerUrl());
    run(command, directory.resolve("restore.log"));
  }

  /// Runs a program to its end, and fails if it fails.
  static void run(List<String> command, Path output) throws IOException, InterruptedException {
    int status =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start()
            .waitFor();
    if (status != 0) {
      throw new IOException(command + " ended with " + status + "; see " + output);
    }
  }

  /// Restores the saved data of all members, which must be stopped. Then waits until the disk has
  /// written it, because the members' own syncs would have to wait for that.
  void restore() throws IOException, InterruptedException {
    for (GroupMember member : members) {
      copyTree(member.saved(), member.data());
    }
    run(List.of("sync"), directory.resolve("sync.log"));
  }

  private static void copyTree(Path from, Path to) throws IOException {
    Directories.delete(to);
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes)
              throws IOException {
            Files.copy(folder, to.resolve(from.relativize(folder)));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.copy(file, to.resolve(from.relativize(file)));
            return FileVisitResult.CONTINUE;
          }
        });
  }

  @Override
  public void close() {
    all.forEach(GroupMember::kill);
  }
}
