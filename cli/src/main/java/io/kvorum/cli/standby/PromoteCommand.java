package io.kvorum.cli.standby;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.Status;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.ChildProcess;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.InputLines;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.PromoteRequest.Action;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.replica.state.RevisionBump;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Promotes a standby (decision 28). All progress is recorded in the standby, so the command can be
/// killed and run again. It logs to stderr, and prints a single line to stdout for scripts.
///
/// The standby's status also shows the work of earlier and concurrent runs, which can be
/// arbitrarily old. The command therefore exits with 0 only for what the standby has checked at
/// this run's request.
@Command(
    name = "promote",
    description =
        "Make a standby the primary: fence its source, catch up, and start accepting writes.")
public final class PromoteCommand implements Callable<Integer> {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);

  /// For how long the source must be unreachable before it counts as gone.
  private static final Duration MIN_DOWNTIME = Duration.ofSeconds(10);

  /// Exceeds the time that a standby needs to notice that its source is gone.
  private static final Duration DISCONNECT_TIMEOUT = Duration.ofSeconds(15);

  /// How long `--discard-late-changes` waits for a confirmed commit.
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

  /// The standby checks this too, but only at the commit, when the cutover has already run.

  private static final String STILL_FENCED =
      ". The source stays fenced until you run this command again, or with --abort";

  private static final String IF_STOPPED =
      ". If the source has been stopped, --discard-late-changes commits without it. That makes"
          + " clients relist, loses writes if its alarm was ever disarmed, and must not be used if another standby was promoted";

  /// Matches a shell command that starts with a plain name or path, which needs no expansion.
  private static final Pattern PROGRAM = Pattern.compile("\\s*([\\w./-]+)(\\s|$)");

  /// Succeeds if the shell can run `$0`. For a path, `command -v` may check only that it exists.
  private static final String IS_RUNNABLE =
      "case $0 in */*) [ -f \"$0\" ] && [ -x \"$0\" ] ;; *) command -v -- \"$0\" >/dev/null ;; esac";

  private final CommandContext context;

  @Option(
      names = "--cutover",
      paramLabel = "<command>",
      description =
          "Shell command that takes the source out of the clients' reach. It runs while writes are"
              + " paused. Without it, you are asked to do that by hand.")
  private @Nullable String cutover;

  @Option(
      names = "--drain-timeout",
      paramLabel = "<duration>",
      description =
          "Abort if the standby has not caught up this long after the fence (default: 30s).")
  private Duration drainTimeout = Duration.ofSeconds(30);

  @Option(
      names = "--discard-late-changes",
      description =
          "Commit even if the source cannot be checked after the cutover. This loses any changes"
              + " to its users since the fence, and any writes if its alarm was disarmed, so it"
              + " bumps the revision.")
  private boolean discardLateChanges;

  @Option(names = "--dry-run", description = "Only verify that the standby is ready.")
  private boolean dryRun;

  @Option(names = "--abort", description = "Lift the fence of an unfinished promotion.")
  private boolean abort;

  @Option(
      names = "--accept-users",
      description =
          "Only resume copying the source's users and roles, after you have reviewed them.")
  private boolean acceptUsers;

  @Option(names = "--force", description = "Promote without the source, which must be gone.")
  private boolean force;

  @Option(
      names = "--bump-revision",
      paramLabel = "<amount>",
      description =
          "The amount that an unverified promotion adds to the revision. By default, it follows from the clock, as in a restore.")
  private @Nullable Long revisionBump;

  public PromoteCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (Stream.of(cutover != null, dryRun, abort, acceptUsers, force).filter(isSet -> isSet).count()
        > 1) {
      throw CommandException.badArguments(
          "--cutover, --dry-run, --abort, --accept-users and --force are mutually exclusive");
    }
    if (revisionBump != null && (revisionBump < 1 || revisionBump > RevisionBump.MAX)) {
      throw CommandException.badArguments("--bump-revision is out of range: " + revisionBump);
    }
    if (cutover != null) {
      checkCanRun(cutover);
    }
    StandbyStatus status = status();
    if (status.getPhase() == Phase.NONE) {
      throw new CommandException("the cluster is not a standby");
    } else if (status.getPhase() == Phase.PROMOTED && abort) {
      throw new CommandException("the promotion has been committed, and cannot be aborted");
    }
    checkNotPromoted(status);
    if (abort) {
      if (!abort() && !status.getSourceFenced()) {
        throw CommandException.alreadyDone("the standby has no unfinished promotion");
      }
      context.println("aborted");
    } else if (acceptUsers) {
      if (!status.getUsersFrozen()) {
        throw CommandException.alreadyDone(
            "the standby has no changes to users that await a review");
      }
      send(PromoteRequest.newBuilder().setAction(Action.ACCEPT_USERS).build());
      context.println("accepted");
    } else if (dryRun) {
      context.println("verified revision=" + verify(status).getVerifiedRevision());
    } else {
      StandbyStatus promoted = force ? force() : promote(status);
      context.println("promoted revision=" + promoted.getRevision());
      if (promoted.getPromotion().getAction() != Action.COMMIT) {
        throw CommandException.notVerified(
            "the standby now accepts writes. " + describe(promoted.getPromotion()));
      }
    }
    return 0;
  }

  private static void checkNotPromoted(StandbyStatus status) {
    if (status.getPhase() == Phase.PROMOTED) {
      throw CommandException.alreadyDone(
          "another run has promoted this cluster, and it no longer follows its source. "
              + describe(status.getPromotion())
              + " This run has promoted nothing, and has not checked the source. If the source has"
              + " taken writes since, this cluster lacks them, and only a new standby can take over from it.");
    }
  }

  /// Says what a promotion has established, and what it has not.
  private static String describe(StandbyStatus.Promotion promotion) {
    if (promotion.getAction() == Action.COMMIT) {
      return "Its promotion confirmed that the source was fenced at revision %d."
          .formatted(promotion.getSourceRevision());
    }
    String fence =
        promotion.getAction() == Action.FORCE
            ? "It was promoted with --force, so the source was NOT fenced"
            : "It was promoted without confirming that the source was still fenced";
    return ("%s. The source may accept writes, so clients must not use both clusters. Any writes to it"
            + " after revision %d are missing here, so the revision was bumped, and the history compacted.")
        .formatted(fence, promotion.getSourceRevision());
  }

  private StandbyStatus promote(StandbyStatus initial) throws InterruptedException {
    if (cutover == null && !context.host().isTerminal().getAsBoolean()) {
      throw CommandException.badArguments(
          "--cutover is required: a fenced source still serves reads and renews leases, so clients must lose access to it");
    }
    boolean isResumed = isPromoting(initial);
    boolean skipsVerification = isResumed && discardLateChanges; // the source may be gone
    long attempt = (skipsVerification ? initial : verify(initial)).getAttempt();
    context.warn(
        isResumed && attempt == initial.getAttempt()
            ? "resuming the promotion"
            : "fencing the source; writes are paused from here on");
    Optional<StandbyStatus> drained = advance(attempt, Action.FENCE, drainTimeout);
    if (drained.isEmpty()) {
      if (isResumed) { // clients may already have been moved
        throw new CommandException("the standby has not caught up" + STILL_FENCED);
      }
      abort();
      throw new CommandException(
          "the standby did not catch up in time, so the promotion was aborted");
    }
    checkNotPromoted(drained.get());
    context.warn(
        (skipsVerification
                ? "the standby is at revision %d; this run has not compared it with the source"
                : "the standby has all %d revisions of the source")
            .formatted(drained.get().getRevision()));
    cutOver();
    return commit(attempt);
  }

  /// Returns the status once the standby is promoted, whichever request has done that.
  private StandbyStatus commit(long attempt) throws InterruptedException {
    Optional<StandbyStatus> promoted =
        advance(attempt, Action.COMMIT, discardLateChanges ? CONFIRMATION_TIMEOUT : drainTimeout);
    if (promoted.isEmpty() && discardLateChanges) {
      context.warn("discarding any changes that the source has accepted since it was drained");
      promoted = advance(attempt, Action.COMMIT_UNCONFIRMED, drainTimeout);
    }
    return promoted.orElseThrow(() ->
        new CommandException(
            "the commit is unconfirmed, so do not disarm the source's alarm. Run this command again"
                + " once the standby can reach the source"
                + IF_STOPPED));
  }

  private static boolean isPromoting(StandbyStatus status) {
    return status.getPhase() == Phase.FENCING || status.getPhase() == Phase.DRAINED;
  }

  private StandbyStatus verify(StandbyStatus initial) throws InterruptedException {
    checkNotStopped(initial);
    context.warn("comparing all keys with the source");
    send(PromoteRequest.newBuilder().setAction(Action.VERIFY).build());
    Optional<StandbyStatus> verified;
    String error;
    do { // a large store takes long, so only a standby that cannot follow times out
      verified =
          poll(
              drainTimeout,
              status -> {
                checkNotStopped(status);
                checkNotPromoted(status);
                return !status.getVerificationPending();
              },
              progress -> {});
      error =
          verified
              .map(StandbyStatus::getVerificationError)
              .orElseGet(() -> progress().getProblem());
    } while (verified.isEmpty() && error.isEmpty());
    if (!error.isEmpty()) {
      boolean isStuck =
          verified.isEmpty() && progress().getUnreachable() && status().getPhase() == Phase.DRAINED;
      throw new CommandException(
          "the standby is not ready: " + error + (isStuck ? IF_STOPPED : ""));
    }
    StandbyStatus.Comparison members = verified.orElseThrow().getComparison();
    context.warn(
        "all keys are equal on %d of the source's %d voting members"
            .formatted(members.getEqualCount(), members.getVoters()));
    return verified.orElseThrow();
  }

  private StandbyStatus.Progress progress() {
    return report().getProgress();
  }

  /// Returns what an unverified promotion adds to the revision.
  private long bump() {
    if (revisionBump != null) {
      return revisionBump;
    }
    long revision = status().getRevision();
    return RevisionBump.target(revision + RevisionBump.DEFAULT, System.currentTimeMillis())
        - revision;
  }

  /// Repeats the request to fence or commit until the standby has carried it out. Returns empty
  /// after the timeout.
  private Optional<StandbyStatus> advance(long attempt, Action action, Duration timeout)
      throws InterruptedException {
    Phase from = action == Action.FENCE ? Phase.FOLLOWING : Phase.DRAINED;
    PromoteRequest request =
        PromoteRequest.newBuilder()
            .setAction(action)
            .setAttempt(attempt)
            .setRevisionBump(action == Action.COMMIT_UNCONFIRMED ? bump() : 0)
            .build();
    return poll(
        timeout,
        status -> {
          checkNotStopped(status);
          if (status.getAttempt() != attempt) {
            throw new CommandException(
                "the promotion has ended, because it was aborted or the source's fence has not held. The"
                    + " source may be accepting writes; undo any cutover, or run this command again");
          }
          if (status.getPhase() == from) {
            send(request);
            return false;
          }
          return status.getPhase() == Phase.DRAINED || status.getPhase() == Phase.PROMOTED;
        },
        progress -> {
          if (action == Action.COMMIT
              && !discardLateChanges
              && !progress.getPromotionError().isEmpty()) {
            throw new CommandException(
                progress.getPromotionError() + ". The source is still fenced");
          }
        });
  }

  /// Catches a typing error in the cutover command now, rather than once the source's writes have
  /// been paused. This checks the command's syntax and its first program, and runs none of it.
  private static void checkCanRun(String command) {
    if (command.isBlank() || ChildProcess.run(List.of("sh", "-n", "-c", command), Map.of()) != 0) {
      throw CommandException.badArguments("--cutover is not a valid shell command");
    }
    Matcher program = PROGRAM.matcher(command);
    if (program.lookingAt()
        && ChildProcess.run(List.of("sh", "-c", IS_RUNNABLE, program.group(1)), Map.of()) != 0) {
      throw CommandException.badArguments(
          "--cutover cannot run " + program.group(1) + ": it does not exist, or is not executable");
    }
  }

  private void cutOver() {
    if (cutover != null) {
      int status = ChildProcess.run(List.of("sh", "-c", cutover), Map.of());
      if (status != 0) {
        throw new CommandException(
            "the cutover command exited with status " + status + STILL_FENCED);
      }
      return;
    }
    context.warn("Take the source out of the clients' reach now, and then type 'yes'.");
    try {
      if (!InputLines.read(context.host().in()).equals("yes")) {
        throw new CommandException("not confirmed" + STILL_FENCED);
      }
    } catch (IOException e) {
      throw new CommandException(e);
    }
  }

  /// Returns whether the standby had a fence to lift.
  @CanIgnoreReturnValue
  private boolean abort() throws InterruptedException {
    context.warn("aborting");
    StandbyStatus aborted = send(PromoteRequest.newBuilder().setAction(Action.ABORT).build());
    if (poll(drainTimeout, status -> !status.getSourceFenced(), progress -> {}).isEmpty()) {
      throw CommandException.notVerified(
          "the promotion was aborted, but the standby has not lifted the fence yet. Unless another standby has been promoted, you can run `etcdctl alarm disarm` on the source");
    }
    return aborted.getSourceFenced();
  }

  private StandbyStatus force() throws InterruptedException {
    long startNanos = System.nanoTime();
    long aliveNanos = startNanos;
    while (System.nanoTime() - aliveNanos < MIN_DOWNTIME.toNanos()) {
      StandbyStatus current = report();
      if (current.getPhase() == Phase.STOPPED) {
        break;
      } else if (!current.getProgress().getUnreachable()) {
        aliveNanos = System.nanoTime();
      }
      if (aliveNanos - startNanos > DISCONNECT_TIMEOUT.toNanos()) {
        checkNotPromoted(status());
        throw new CommandException(explainRefusal(current));
      }
      Thread.sleep(POLL_INTERVAL.multipliedBy(10));
    }
    var request = PromoteRequest.newBuilder().setAction(Action.FORCE).setRevisionBump(bump());
    StandbyStatus promoted = send(request.build());
    if (promoted.getComparison().getDifferentCount() > 0) {
      context.warn(
          "Warning: at the last comparison, some of the source's members had other keys than the standby.");
    }
    return promoted;
  }

  /// Says why the source does not count as gone, and what to do if it is.
  private static String explainRefusal(StandbyStatus status) {
    if (!status.hasProgress()) {
      return "the standby has no leader that could check the source; see `kvorum ctl doctor`";
    }
    String problem = status.getProgress().getProblem();
    if (problem.isEmpty()) {
      return "the source still responds; stop it, or promote without --force";
    }
    return "the source is not known to be gone: "
        + problem
        + ". The standby must try to connect to the source, and fail. If the source still runs, stop it."
        + " Otherwise, restart every member of the standby with its original --standby-* flags, even if"
        + " the addresses in --standby-of no longer exist, and then force the promotion again";
  }

  private static void checkNotStopped(StandbyStatus status) {
    if (status.getPhase() == Phase.STOPPED) {
      throw new CommandException("the standby has stopped following: " + status.getStopReason());
    }
  }

  /// Returns the first status that satisfies `isDone`, or empty after the timeout. It rides out
  /// elections and restarts, and reports what keeps the standby from making progress.
  private Optional<StandbyStatus> poll(
      Duration timeout,
      Predicate<StandbyStatus> isDone,
      Consumer<StandbyStatus.Progress> onProgress)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    long reportedNanos = startNanos;
    String reported = "";
    while (System.nanoTime() - startNanos < timeout.toNanos()) {
      String problem = reported;
      try {
        StandbyStatus status = status();
        if (isDone.test(status)) {
          return Optional.of(status);
        }
        if (System.nanoTime() - reportedNanos > REPORT_INTERVAL.toNanos()) {
          StandbyStatus.Progress progress = progress();
          onProgress.accept(progress);
          problem =
              progress.getProblem().isEmpty()
                  ? progress.getPromotionError()
                  : progress.getProblem();
          reportedNanos = System.nanoTime();
        }
      } catch (RpcException e) {
        if (e.code() == Status.Code.PERMISSION_DENIED || e.code() == Status.Code.UNAUTHENTICATED) {
          throw e;
        }
        if (e.code() != Status.Code.FAILED_PRECONDITION) { // or the phase has just changed
          problem = Rpcs.describe(e);
        }
      }
      if (!problem.isEmpty() && !problem.equals(reported)) {
        context.warn("waiting: " + problem);
      }
      reported = problem;
      Thread.sleep(POLL_INTERVAL);
    }
    return Optional.empty();
  }

  private StandbyStatus status() {
    var request = StandbyRequest.getDefaultInstance();
    return await(context.client().calls().read(StandbyGrpc.getStatusMethod(), request)).getStatus();
  }

  /// Unlike [#status], includes the leader's progress.
  private StandbyStatus report() {
    return await(new AdminClient(context.client()).doctor()).getStandby();
  }

  @CanIgnoreReturnValue
  private StandbyStatus send(PromoteRequest request) {
    return await(context.client().calls().write(StandbyGrpc.getPromoteMethod(), request))
        .getStatus();
  }
}
