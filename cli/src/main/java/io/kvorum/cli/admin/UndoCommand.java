package io.kvorum.cli.admin;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.ByteString;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.cli.command.UsageHints;
import io.kvorum.cli.output.ShellWord;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.KeyChange;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.Value;
import io.kvorum.proto.admin.ValueOptions;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "undo",
    description =
        "Revert the latest change to some keys, or given revisions, except for keys that have changed since. Shows a preview and asks first.")
final class UndoCommand implements Runnable, RollbackOptions.Wording, UsageHints {
  /// Marks a Kubernetes object that is being deleted, in decoded Protobuf and in JSON.
  private static final Pattern TERMINATING =
      Pattern.compile("(?m)^  deletionTimestamp: |\"deletionTimestamp\":\"");

  private static final int MAX_LISTED_REVISIONS = 100_000;

  private final CommandContext context;

  @Option(
      names = "--rev",
      paramLabel = "<revisions>",
      description =
          "A revision (17), a range (17..23), or a list of those (17,19..23). The default is the latest change to the selected keys or, with --namespace, its latest deletion.")
  private @Nullable String revisions;

  @Mixin private RollbackOptions options;

  UndoCommand(CommandContext context) {
    this.context = context;
    this.options = new RollbackOptions(context, "--rev");
  }

  @Override
  public Map<String, String> hints() {
    return Map.of(
        "--to",
        "To revert given revisions, use --rev. To return to a revision, use 'kvorum ctl rollback --to'.");
  }

  @Override
  public void run() {
    options.validate();
    AdminSession session = new AdminSession(context);
    Optional<ByteString> namespace = options.selector().namespaceKey();
    List<RevisionSpan> spans =
        revisions != null
            ? RevisionSpan.parseList(revisions)
            : List.of(
                namespace.isPresent()
                    ? findDeletion(session, namespace.get())
                    : findLatestChange(session));
    RollbackRequest.Builder request =
        RollbackRequest.newBuilder()
            .setTo(RevisionSelector.newBuilder().setRevision(spans.getFirst().first() - 1))
            .setBaseRevision(spans.getLast().last())
            .setSkipChanged(true);
    if (spans.size() > 1) {
      if (spans.stream().mapToLong(it -> it.last() - it.first() + 1).sum() > MAX_LISTED_REVISIONS) {
        throw CommandException.badArguments(
            "a list can have at most " + MAX_LISTED_REVISIONS + " revisions");
      }
      spans.forEach(it ->
          LongStream.rangeClosed(it.first(), it.last())
              .forEach(request.getSelectorBuilder()::addRevisions));
    }
    options.run(session, session, request, this);
  }

  private RevisionSpan findLatestChange(AdminSession session) {
    if (!options.selector().isRestricted()) {
      throw CommandException.badArguments(
          "name a key, or use --rev with the revisions to undo, which 'kvorum ctl history' lists");
    }
    long revision = options.findLatestChange(session);
    return new RevisionSpan(revision, revision);
  }

  /// Kubernetes first marks a namespace as terminating, then deletes its objects, and finally the
  /// namespace itself.
  private static RevisionSpan findDeletion(AdminSession session, ByteString key) {
    HistoryRequest request =
        HistoryRequest.newBuilder()
            .setSelector(KeySelector.newBuilder().addKeys(key))
            .setValues(ValueOptions.newBuilder().setMaxBytes(SecretsOption.MAX_VALUE_BYTES))
            .build();
    Deletion deletion = new Deletion();
    session.history(
        request,
        response ->
            response
                .getChangesList()
                .forEach(change -> deletion.add(change, response.getHeader().getRevision())));
    if (deletion.last == 0) {
      throw new CommandException(
          "the history has no deletion of "
              + Escaping.key(key)
              + "; see 'rollback --backup' for older ones");
    }
    if (deletion.isUnreadable || !isActive(session, key, deletion.first - 1)) {
      throw new CommandException(
          "cannot tell where the deletion began, because the Namespace object is encrypted or its history is incomplete; find the update that marked it as terminating with `kvorum ctl history %s`, and use --rev FIRST..%d"
              .formatted(ShellWord.of(SurrogateEscape.decode(key)), deletion.last));
    }
    return new RevisionSpan(deletion.first, deletion.last);
  }

  /// Returns whether the namespace is known not to have been terminating at a revision.
  private static boolean isActive(AdminSession session, ByteString key, long revision) {
    ShowRequest request =
        ShowRequest.newBuilder()
            .setKey(key)
            .setAt(RevisionSelector.newBuilder().setRevision(revision))
            .setValues(ValueOptions.newBuilder().setMaxBytes(SecretsOption.MAX_VALUE_BYTES))
            .build();
    Value value = await(new AdminClient(session.client()).show(request)).getVersion().getValue();
    return value.hasKubernetes() && !TERMINATING.matcher(value.getContent().toStringUtf8()).find();
  }

  /// Finds the latest run of changes that belong to a deletion, given the newest first.
  private static final class Deletion {
    private long first;
    private long last;
    private boolean isComplete;
    private boolean isUnreadable; // a version after the last known deletion may be terminating

    void add(KeyChange change, long currentRevision) {
      String content = change.getVersion().getValue().getContent().toStringUtf8();
      boolean isDelete = !change.hasVersion();
      isUnreadable |= last == 0 && !isDelete && !change.getVersion().getValue().hasKubernetes();
      if (!isComplete && (isDelete || isUnreadable || TERMINATING.matcher(content).find())) {
        first = change.getRevision().getRevision();
        if (last == 0) {
          last = isDelete ? first : currentRevision;
        }
      } else {
        isComplete = last != 0;
      }
    }
  }

  @Override
  public String intent(RollbackResponse preview) {
    RevisionSpan span = span(preview);
    return "Undoing %s in %s %s"
        .formatted(
            options.selector().describe(),
            span.first() == span.last() ? "revision" : "revisions",
            Objects.requireNonNullElse(revisions, span.toString()));
  }

  @Override
  public List<String> command(RollbackResponse preview) {
    return List.of(
        "undo", "--rev", Objects.requireNonNullElse(revisions, span(preview).toString()));
  }

  private static RevisionSpan span(RollbackResponse preview) {
    return new RevisionSpan(preview.getTo().getRevision() + 1, preview.getBaseRevision());
  }
}
