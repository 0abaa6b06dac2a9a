package io.kvorum.cli.cluster;

import static java.util.stream.Collectors.joining;

import io.kvorum.cli.output.ShellWord;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.MemberListFile;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.member.bootstrap.BootstrapGuard;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The cluster that a directory already holds, according to its members' identities and member
/// lists.
///
/// A member that has data ignores `--initial-cluster`, and one that has none believes it. With too
/// large a size, the additional members would therefore form a second, empty cluster. With too
/// small a size or other ports, the members would wait for peers that never come.
///
/// A plan does not have to cover the whole member list, because a member that was added with
/// `member add` can run elsewhere.
final class ExistingCluster {
  private final Path directory;
  private final List<StoredMember> stored;

  /// The first member that has not been removed. Its member list stands for the cluster's.
  private final StoredMember first;

  /// What the subdirectory of a member records.
  ///
  /// @param index 0 for `n1`, 1 for `n2`, and so on
  private record StoredMember(int index, StoreIdentity identity, List<Member> memberList) {
    /// Returns this member's entry in `members`, or empty if it is not among them.
    Optional<Member> findIn(List<Member> members) {
      return members.stream().filter(it -> it.getId() == identity.memberId().value()).findFirst();
    }

    /// Returns this member's entry in its own list, or empty if it has been removed.
    Optional<Member> self() {
      return findIn(memberList);
    }

    boolean isInClusterOf(StoredMember other) {
      return identity.clusterId() == other.identity().clusterId();
    }

    boolean hasMajorityIn(List<StoredMember> stored) {
      return stored.stream().filter(this::isInClusterOf).count() > memberList.size() / 2;
    }
  }

  private ExistingCluster(Path directory, List<StoredMember> stored, StoredMember first) {
    this.directory = directory;
    this.stored = stored;
    this.first = first;
  }

  /// Refuses a plan that would not resume the data in its directory. Modifies nothing.
  static void check(ClusterPlan plan) throws UsageException {
    Path directory = plan.directory();
    List<StoredMember> stored = readAll(directory);
    if (stored.isEmpty() && Files.isDirectory(directory.resolve(DataDirectory.MEMBER_DIRECTORY))) {
      throw new UsageException(
          """
          %1$s is the data directory of one member, but this command needs a directory with the \
          subdirectories n1, n2, and so on.
          To start that member, run `kvorum server --data-dir %2$s`, adding its name and URLs if \
          they are not the defaults.\
          """
              .formatted(directory, ShellWord.of(directory.toString())));
    }
    Optional<StoredMember> first = stored.stream().filter(it -> it.self().isPresent()).findFirst();
    if (first.isPresent()) {
      new ExistingCluster(directory, stored, first.get()).check(plan.members());
    }
    checkMajorityHasData(plan);
  }

  /// Refuses a plan whose empty members are a majority. They could elect one of themselves before
  /// they hear of the data, and serve an empty store.
  private static void checkMajorityHasData(ClusterPlan plan) throws UsageException {
    List<String> withData =
        IntStream.range(0, ClusterPlan.MAX_SIZE)
            .mapToObj(ClusterPlan::memberName)
            .filter(name -> BootstrapGuard.hasMemberData(plan.directory().resolve(name)))
            .toList();
    List<String> empty =
        plan.members().stream()
            .map(ClusterPlan.Member::name)
            .filter(name -> !withData.contains(name))
            .toList();
    if (!withData.isEmpty() && empty.size() > plan.members().size() / 2) {
      throw new UsageException(
          """
          there is data in %s, but none for %s, which would form an empty cluster.
          To keep the data, put the missing directories back, or start a member that has data \
          with 'kvorum server --force-new-cluster', adding its name, data directory, and URLs.
          To create a new cluster, choose another --data-dir.\
          """
              .formatted(
                  withData.stream()
                      .map(name -> plan.directory().resolve(name).toString())
                      .collect(joining(", ")),
                  String.join(", ", empty)));
    }
  }

  /// Reads the members, except for strays next to a cluster that has a majority. A stray is a
  /// member that was wiped and then bootstrapped with another cluster ID. Its peers reject it.
  private static List<StoredMember> readAll(Path directory) {
    List<StoredMember> all =
        IntStream.range(0, ClusterPlan.MAX_SIZE)
            .mapToObj(index -> read(directory, index))
            .flatMap(Optional::stream)
            .toList();
    List<StoredMember> inMajority = all.stream().filter(it -> it.hasMajorityIn(all)).toList();
    return inMajority.isEmpty() ? all : inMajority;
  }

  /// Returns empty if the files are missing or unreadable. The member itself deals with that.
  private static Optional<StoredMember> read(Path directory, int index) {
    Path data = directory.resolve(ClusterPlan.memberName(index));
    try {
      return StoreIdentity.read(
              data.resolve(DataDirectory.MEMBER_DIRECTORY).resolve(StoreIdentity.FILE_NAME))
          .map(identity -> new StoredMember(index, identity, MemberListFile.read(data)))
          .filter(member -> !member.memberList().isEmpty());
    } catch (IOException | DataDirectoryException _) {
      return Optional.empty();
    }
  }

  private void check(List<ClusterPlan.Member> planned) throws UsageException {
    Optional<List<ClusterPlan.Member>> resumable = findResumableMembers();
    Optional<String> conflict = findConflict(planned);
    // A member may be left out if this command could not start it anyway.
    if (conflict.isEmpty() && resumable.isPresent() && planned.size() < size()) {
      conflict = Optional.of(ClusterPlan.memberName(size() - 1) + " would not be started");
    }
    if (conflict.isPresent()) {
      throw new UsageException(
          """
          the cluster in %s does not match this command: %s.
          Its members have the peer URLs %s.
          To resume it, %s.
          To create a new cluster, choose another --data-dir.\
          """
              .formatted(
                  directory,
                  conflict.get(),
                  first.memberList().stream()
                      .flatMap(member -> member.getPeerUrlsList().stream())
                      .sorted()
                      .collect(joining(", ")),
                  resumable
                      .map(members -> describeCommand(members, planned))
                      .orElse("start each member with 'kvorum server'")));
    }
  }

  /// Explains why one of the planned members would not be part of this cluster.
  private Optional<String> findConflict(List<ClusterPlan.Member> planned) {
    return IntStream.range(0, planned.size())
        .mapToObj(index -> findConflict(index, planned.get(index)))
        .flatMap(Optional::stream)
        .findFirst();
  }

  private Optional<String> findConflict(int index, ClusterPlan.Member planned) {
    Optional<StoredMember> data = stored.stream().filter(it -> it.index() == index).findFirst();
    if (data.isEmpty()) {
      // A known member that has lost its data is left to the server, which may replace it.
      return first.memberList().stream().anyMatch(it -> hasPeerUrl(it, planned))
          ? Optional.empty()
          : Optional.of(
              "%s (%s) is not one of its members".formatted(planned.name(), planned.peerUrl()));
    }
    if (!data.get().isInClusterOf(first)) {
      return Optional.of(planned.name() + " has the data of another cluster");
    }
    // No peer connects to a removed member or to a cluster's only one, so their URLs do not matter.
    return data.get()
        .self()
        .filter(self -> data.get().memberList().size() > 1 && !hasPeerUrl(self, planned))
        .map(_ -> planned.name() + " would listen for peers on " + planned.peerUrl());
  }

  private static boolean hasPeerUrl(Member member, ClusterPlan.Member planned) {
    return member.getPeerUrlsList().stream()
        .map(url -> url.replace("//localhost:", "//127.0.0.1:"))
        .anyMatch(planned.peerUrl()::equals);
  }

  /// Returns the smallest size that includes every current member with data in the directory.
  private int size() {
    return stored.stream()
            .filter(it -> it.findIn(first.memberList()).isPresent())
            .toList()
            .getLast()
            .index()
        + 1;
  }

  /// Returns the members of the plan that resumes this cluster, if there is one. Its scheme and its
  /// ports follow from the first member's peer URL.
  private Optional<List<ClusterPlan.Member>> findResumableMembers() {
    return first.self().orElseThrow().getPeerUrlsList().stream()
        .filter(url -> url.matches("https?://.*:\\d{1,5}"))
        .flatMap(this::candidates)
        .filter(members -> findConflict(members).isEmpty())
        .findFirst();
  }

  /// Returns the members at the default ports, and at the base port that `peerUrl` implies.
  private Stream<List<ClusterPlan.Member>> candidates(String peerUrl) {
    String scheme = peerUrl.substring(0, peerUrl.indexOf(':'));
    int clientPort = Integer.parseInt(peerUrl.substring(peerUrl.lastIndexOf(':') + 1)) - 1;
    int basePort = clientPort - ClusterPlan.BASE_PORT_STEP * first.index();
    return Stream.of(ClusterPlan.defaultPorts(size()), ClusterPlan.portsFrom(basePort, size()))
        .filter(ports -> ports.get(first.index()) == clientPort)
        .map(ports -> ClusterPlan.membersAt(ports, "http", scheme));
  }

  /// Describes the command that starts `members`. It mentions peer TLS only if they or the
  /// `planned` members use it.
  private String describeCommand(
      List<ClusterPlan.Member> members, List<ClusterPlan.Member> planned) {
    List<Integer> ports = members.stream().map(ClusterPlan.Member::clientPort).toList();
    String basePort =
        ports.equals(ClusterPlan.defaultPorts(ports.size()))
            ? ""
            : " --base-port " + ports.getFirst();
    String command =
        "run `kvorum cluster %d --data-dir %s%s`"
            .formatted(ports.size(), ShellWord.of(directory.toString()), basePort);
    if (members.getFirst().peerScheme().equals("https")) {
      return command + " with the flags for peer TLS";
    }
    return planned.getFirst().peerScheme().equals("https")
        ? command + " without the flags for peer TLS"
        : command;
  }
}
