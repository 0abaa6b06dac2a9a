package io.kvorum.cli.snapshot;

import io.kvorum.backup.BackupCheck;
import io.kvorum.backup.BackupFacts;
import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.DigestRule;
import io.kvorum.backup.OfflineBackup;
import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.FlagSyntax;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.form.BackupStatus;
import io.kvorum.cli.ctl.form.Form;
import io.kvorum.cli.ctl.form.Forms;
import io.kvorum.cli.ctl.form.NoSuchForm;
import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.invariant.ErrorMessages;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataFailure;
import io.kvorum.replica.data.Foundation;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.InitialCluster;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;

/// `kvorum snapshot status` and `kvorum snapshot restore`, which work on files and need no running
/// member. Flags, messages and exit statuses are those of etcdutl (spec/operations.md §4.6).
/// `kvorum snapshot save` asks a member, so the launcher runs the client for it, unless
/// `--data-dir` names the files of a stopped one.
public final class SnapshotCommand {
  private static final int FAILED = 1;
  private static final int UNSUPPORTED = 4;
  private static final int BAD_ARGUMENTS = 128;

  private static final String USAGE =
      """
      Usage:
        kvorum snapshot save FILE                    write a backup of a running cluster ('kvorum ctl snapshot save --help')
        kvorum snapshot save FILE --data-dir DIR     write a backup from the data directory of a stopped member
        kvorum snapshot status FILE                  check a backup, and show what it contains
        kvorum snapshot restore FILE --data-dir DIR  create the data directory of a new member from a backup

      Flags:
      """;

  private static final List<Flag> FLAGS =
      List.of(
          Flag.text("write-out", "simple", "status: fields, json, simple or table").withLetter('w'),
          Flag.text("data-dir", "", "The data directory; for a restore, <name>.etcd by default"),
          Flag.text("wal-dir", "", "Another directory for the log"),
          Flag.text("name", "default", "The name of the new member"),
          Flag.text(
              "initial-cluster",
              "default=http://localhost:2380",
              "The members of the new cluster, such as n1=url,n2=url"),
          Flag.text("initial-cluster-token", "etcd-cluster", "A name for the new cluster"),
          Flag.text(
              "initial-advertise-peer-urls",
              "http://localhost:2380",
              "The peer URLs of the new member, as in --initial-cluster"),
          Flag.toggle(
              "skip-hash-check",
              "Ignore the digest; needed for a file from the data directory of an etcd"),
          Flag.number("bump-revision", 0, "How much higher the revision is than in the backup"),
          Flag.toggle(
              "mark-compacted", "Compact the history up to there; needed with --bump-revision"),
          Flag.number("initial-memory-map-size", 0, "No effect: for the storage engine of etcd"),
          Flag.duration("timeout", "10s", "No effect: nothing has to wait for a lock"),
          Flag.toggle("help", "Show this text").withLetter('h'));

  private SnapshotCommand() {}

  /// An end of the command that is not a success.
  private static final class Failure extends Exception {
    private static final long serialVersionUID = 1;

    private final int status;

    Failure(int status, String message) {
      super(message, null, false, false);
      this.status = status;
    }
  }

  public static void main(String[] arguments) {
    // Whatever the parts of the member log would only disturb here.
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.exit(run(List.of(arguments)));
  }

  /// Returns the exit status.
  public static int run(List<String> arguments) {
    try {
      Given given = FlagSyntax.parse(arguments, FLAGS);
      String command = given.words().isEmpty() ? "" : given.words().getFirst();
      if (given.isOn("help") || command.isEmpty()) {
        System.out.print(usage());
        return 0;
      }
      switch (command) {
        case "save" -> save(given);
        case "status" -> status(given);
        case "restore" -> restore(given);
        default ->
            throw new Failure(FAILED, "unknown command \"" + command + "\" for \"snapshot\"");
      }
      return 0;
    } catch (Failure e) {
      return failed(e.status, String.valueOf(e.getMessage()));
    } catch (BadText e) {
      int status = failed(FAILED, String.valueOf(e.getMessage()));
      System.err.print(usage());
      return status;
    } catch (NoSuchForm e) {
      return failed(UNSUPPORTED, String.valueOf(e.getMessage()));
    } catch (IOException | DataFailure e) {
      return failed(FAILED, ErrorMessages.of(e));
    }
  }

  private static int failed(int status, String message) {
    System.err.println("Error: " + message);
    return status;
  }

  private static String usage() {
    StringBuilder text = new StringBuilder(USAGE);
    for (Flag flag : FLAGS) {
      String letter = flag.letter() == 0 ? "    " : "-" + flag.letter() + ", ";
      String name = flag.name() + (flag.kind() == Flag.Kind.SWITCH ? "" : " <value>");
      String initial =
          flag.kind() == Flag.Kind.SWITCH || flag.initial().isEmpty()
              ? ""
              : " (" + flag.initial() + ")";
      text.append(
          String.format(Locale.ROOT, "  %s--%-37s %s%s%n", letter, name, flag.purpose(), initial));
    }
    return text.toString();
  }

  private static String fileName(Given given) throws Failure {
    if (given.words().size() != 2) {
      throw new Failure(
          BAD_ARGUMENTS, "snapshot " + given.words().getFirst() + " requires exactly one argument");
    }
    return given.words().getLast();
  }

  private static Path file(Given given) throws Failure {
    String name = fileName(given);
    Path file = Path.of(name);
    if (!Files.exists(file)) {
      throw new Failure(FAILED, "stat " + name + ": no such file or directory");
    }
    if (!Files.isRegularFile(file)) { // a backup is not read from its beginning to its end
      throw new Failure(FAILED, name + " is not a regular file");
    }
    return file;
  }

  private static void save(Given given) throws IOException, DataFailure, Failure {
    String name = fileName(given);
    if (given.text("data-dir").isEmpty()) {
      throw new Failure(BAD_ARGUMENTS, "--data-dir must name the directory of a stopped member");
    }
    Optional<Path> log =
        Optional.of(given.text("wal-dir")).filter(text -> !text.isEmpty()).map(Path::of);
    new OfflineBackup(Path.of(given.text("data-dir")), log)
        .saveTo(Path.of(name), LogOptions.defaults(System::nanoTime));
    System.out.println("Snapshot saved at " + name);
  }

  private static void status(Given given) throws IOException, Failure {
    Path file = file(given);
    PrintStream output = new PrintStream(System.out, false, StandardCharsets.ISO_8859_1);
    Form form =
        Forms.named(given.text("write-out"), output, output, false)
            .orElseThrow(() -> new Failure(UNSUPPORTED, "unsupported output format"));
    BackupFacts facts = BackupCheck.of(file, DigestRule.CHECKED_IF_PRESENT);
    form.backup(
        new BackupStatus(
            facts.hash(), facts.revision(), facts.keys(), facts.bytes(), facts.version()));
    output.flush();
  }

  private static void restore(Given given) throws IOException, DataFailure, Failure {
    Path file = file(given);
    long raise = given.number("bump-revision");
    if (raise < 0 || raise > BackupRestore.MOST_RAISE) {
      throw new Failure(BAD_ARGUMENTS, "--bump-revision cannot be " + raise);
    }
    if (given.isOn("mark-compacted") != (raise > 0)) {
      throw new Failure(BAD_ARGUMENTS, "--mark-compacted required if --revision-bump > 0");
    }
    BackupRestore.Target target = target(given);
    DigestRule digest = given.isOn("skip-hash-check") ? DigestRule.IGNORED : DigestRule.DEMANDED;
    RestoreProgress progress = new RestoreProgress(Files.size(file), System::nanoTime, System.err);
    long revision =
        new BackupRestore(file, digest, raise, target)
            .run(LogOptions.defaults(System::nanoTime), progress);
    if (raise == 0) {
      System.err.println(
          "Warning: existing watchers and caches that have seen a later revision than "
              + revision
              + " will silently miss changes. Restart those clients, or restore every member with"
              + " --bump-revision 1000000000 --mark-compacted.");
    }
    System.err.println(
        "restored " + file + " to " + target.dataDirectory() + ", at revision " + revision);
  }

  private static BackupRestore.Target target(Given given) throws Failure {
    String name = given.text("name");
    InitialCluster cluster =
        new InitialCluster(
                new TreeMap<>(), InitialCluster.State.NEW, given.text("initial-cluster-token"))
            .withMembers(given.text("initial-cluster"))
            .orElseThrow(
                () ->
                    new Failure(
                        FAILED,
                        "--initial-cluster cannot be \"" + given.text("initial-cluster") + "\""));
    List<ListenUrl> peerUrls = new ArrayList<>();
    try {
      peerUrls.addAll(ListenUrl.listOf(given.text("initial-advertise-peer-urls")));
    } catch (ListenUrl.BadUrl e) {
      throw new Failure(FAILED, String.valueOf(e.getMessage()));
    }
    Optional<String> refusal = cluster.refusal(name, peerUrls);
    if (refusal.isPresent()) {
      throw new Failure(FAILED, refusal.get());
    }
    String directory = given.text("data-dir");
    Path data = Path.of(directory.isEmpty() ? name + ".etcd" : directory);
    Optional<Path> log =
        Optional.of(given.text("wal-dir")).filter(text -> !text.isEmpty()).map(Path::of);
    return new BackupRestore.Target(
        Foundation.ofFounder(name, cluster.members(), cluster.token()), data, log);
  }
}
