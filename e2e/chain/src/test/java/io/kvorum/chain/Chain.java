package io.kvorum.chain;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.Processes;
import io.kvorum.proto.etcd.HashRequest;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.StatusRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// The life of one store, as a seed determines it.
///
/// The store begins empty in Kvorum or etcd, or as a directory that a released build has written.
/// Random writes then alternate with random [Step]s. After each step, three servers must equal the
/// model: the one that now holds the store, and Kvorum and etcd on a backup of it. For example, a
/// backup that is valid for any store that clients have written, but not for a restored one, fails
/// after the first restore.
final class Chain implements AutoCloseable {
  static final int STEPS = 6;

  /// Lua prints only 14 digits.
  private static final long MAX_REVISION = 100_000_000_000_000L;

  /// The files that released builds have written, and the key of the encrypted archives.
  static final Path RELEASES =
      Path.of(System.getProperty("kvorum.root", "."), "e2e/src/test/releases");

  /// Decides the steps, and which server each leaves running. It is apart from [#random], so that a
  /// seed keeps its steps when one of them changes.
  final RandomGenerator plan;

  final RandomGenerator random;
  final Program kvorum;
  final Program etcd = ProcessProgram.etcd();

  /// A released build. Without one, only the start of a chain can be a directory of such a build.
  final Optional<Program> released;

  StoreModel model = new StoreModel();

  /// The member that holds the store.
  @SuppressWarnings("NullAway.Init") // set by begin
  Node node;

  private final long seed;
  private final Path directory;
  private final boolean encryptsArchive;
  private final String baseInterval;
  private final List<Node> startedNodes = new ArrayList<>();
  private final List<String> story = new ArrayList<>();
  private long highestRevision;
  private int fileCount;

  Chain(long seed, Path directory, Program kvorum, Optional<Program> released) {
    this.seed = seed;
    SplittableRandom source = new SplittableRandom(seed);
    this.plan = source.split();
    this.random = source.split();
    this.directory = directory;
    this.kvorum = kvorum;
    this.released = released;
    this.encryptsArchive = random.nextBoolean();
    this.baseInterval = random.nextInt(4) == 0 ? "1s" : "1h";
  }

  /// Runs the chain, and returns its steps.
  List<Step> run() {
    List<Step> steps = new ArrayList<>();
    try {
      begin();
      while (steps.size() < STEPS) {
        writes().changeAnything();
        Step step = nextStep();
        steps.add(step);
        note("%s at revision %d, compacted at %d", step, model.revision(), model.compacted);
        step.run(this);
        compare(node);
        compareBackup();
      }
      return steps;
    } catch (Exception | AssertionError e) {
      throw new AssertionError(
          "-Dkvorum.seed=%d fails after:%n  %s".formatted(seed, String.join("\n  ", story)), e);
    }
  }

  private Step nextStep() {
    if (node.isEtcd() && plan.nextBoolean()) {
      return Step.SWITCH_IN_PLACE; // it would be rare otherwise
    }
    List<Step> choices =
        Stream.of(Step.values())
            .filter(step -> step.canFollow(node))
            .filter(step -> step != Step.START_ON_RELEASED_DIRECTORY || released.isPresent())
            .toList();
    return choices.get(plan.nextInt(choices.size()));
  }

  private void begin() throws Exception {
    switch (plan.nextInt(4)) {
      case 0 -> beginWithEtcd();
      case 1 -> beginWithReleasedFiles();
      default -> node = startKvorum(newMember());
    }
  }

  /// An etcd that is killed before its first commit, 100 ms after its start, leaves an empty
  /// database, which cannot be adopted. Hashing the database commits it.
  private void beginWithEtcd() throws IOException {
    node = startEtcd(newMember());
    var _ = node.client().maintenance().hash(HashRequest.getDefaultInstance());
  }

  /// Takes the model from the store. `ReleaseFilesIT` checks that this much of it is right.
  private void beginWithReleasedFiles() throws Exception {
    List<Path> tarballs;
    try (Stream<Path> files = Files.list(RELEASES)) {
      tarballs = files.filter(file -> file.toString().endsWith(".tar.gz")).sorted().toList();
    }
    Path tarball = tarballs.get(random.nextInt(tarballs.size()));
    note("began with %s", tarball.getFileName());
    Member member = Member.create(directory, "default");
    Processes.run("tar", "-xzf", tarball.toString(), "-C", member.directory().toString());
    Files.move(member.directory().resolve("default.etcd"), member.data());
    node = startKvorum(member);
    node.client().detectAuth();
    model = new ModelComparison(node.client()).toModel();
    var update = MemberUpdateRequest.newBuilder().setID(id(node)).addPeerURLs(member.peerUrl());
    var _ = node.client().cluster().memberUpdate(update.build());
  }

  /// Takes the revision that [#node] has chosen by the clock into the model. It must be at least
  /// `minimum`, and beyond all that the chain has used, even those that it has discarded.
  void acceptBump(long minimum) {
    long revision = header(node).getRevision();
    assertThat(revision).isGreaterThan(highestRevision).isBetween(minimum, MAX_REVISION);
    model.bumpTo(revision);
  }

  /// Records that the model's revision has been used, before a step discards it.
  void noteRevision() {
    highestRevision = Math.max(highestRevision, model.revision());
  }

  void compare(Node other) throws Exception {
    noteRevision();
    new ModelComparison(other.client()).assertEqualTo(model);
  }

  private void compareBackup() throws Exception {
    Path backup = saveOnlineBackup();
    for (Program program : List.of(kvorum, etcd)) {
      note("  checking a backup with %s", program.equals(etcd) ? "etcd" : "Kvorum");
      Member member = newMember();
      program.snapshot(restoreCommand(backup, member, "--bump-revision=0"));
      Node restored = start(program, member);
      compare(restored);
      restored.kill();
      Directories.delete(member.directory());
      story.removeLast();
    }
  }

  Path saveOnlineBackup() throws IOException {
    Path backup = newFile("backup");
    (node.isEtcd() && random.nextBoolean() ? etcd : kvorum)
        .ctl(node.command(model, "snapshot", "save", backup));
    return backup;
  }

  static List<String> restoreCommand(Path source, Member member, Object... flags) {
    return Stream.of(strings("restore", source), member.restoreFlags(), strings(flags))
        .flatMap(List::stream)
        .toList();
  }

  RandomWrites writes() {
    return new RandomWrites(node.client(), model, random);
  }

  Member newMember() throws IOException {
    return Member.create(directory, "m" + ++fileCount);
  }

  /// Returns a path that does not exist yet.
  Path newFile(String prefix) {
    return directory.resolve(prefix + ++fileCount);
  }

  /// Starts a member with a new archive, which therefore has only one incarnation.
  Node startKvorum(Member member) throws IOException {
    return start(kvorum, withNewArchive(member));
  }

  Member withNewArchive(Member member) throws IOException {
    Member archiving =
        member
            .with("archive", newFile("archive"))
            .with("archive-interval", "20ms")
            .with("archive-base-interval", baseInterval);
    String identity = Files.readString(RELEASES.resolve("identity.txt"));
    return encryptsArchive
        ? archiving.with("archive-recipients", identity.replaceAll("(?s).*\\b(age1\\w+).*", "$1"))
        : archiving;
  }

  Node startEtcd(Member member) throws IOException {
    return start(etcd, member.withoutExtraSettings());
  }

  Node start(Program program, Member member) throws IOException {
    Program.Server server = program.start(member);
    Node started =
        new Node(member, program.equals(etcd), server, new StoreClient(member.endpoint()));
    startedNodes.add(started);
    started.client().onAuthChanged(model.isAuthEnabled);
    return started;
  }

  void stopOrKill(Node running) {
    if (random.nextBoolean()) {
      note("  stopped %s", running.member().name());
      running.stop();
    } else {
      note("  killed %s", running.member().name());
      running.kill();
    }
  }

  static long id(Node running) {
    return header(running).getMemberId();
  }

  private static ResponseHeader header(Node running) {
    return running.client().maintenance().status(StatusRequest.getDefaultInstance()).getHeader();
  }

  /// Adds a line to the message of a failure.
  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on this module's class path
  void note(String format, Object... arguments) {
    story.add(format.formatted(arguments));
  }

  static List<String> strings(Object... values) {
    return Stream.of(values).map(String::valueOf).toList();
  }

  @Override
  public void close() {
    startedNodes.forEach(Node::kill);
  }
}
