package io.kvorum.cli.admin;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.KeyChange;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.ValueOptions;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "undo",
    description =
        "Revert some revisions, except for keys that have changed since. Shows a preview and asks first.")
final class UndoCommand implements Runnable, RollbackOptions.Wording {
  /// Marks a Kubernetes object that is being deleted, in decoded Protobuf and in JSON.
  private static final Pattern TERMINATING =
      Pattern.compile("(?m)^  deletionTimestamp: |\"deletionTimestamp\":\"");

  private final CommandContext context;

  @Parameters(
      arity = "0..1",
      paramLabel = "<revisions>",
      description =
          "A revision (17) or a range (17..23). The default is the latest change to the selected keys or, with --namespace, its latest deletion.")
  private @Nullable String revisions;

  @Mixin private RollbackOptions options;

  UndoCommand(CommandContext context) {
    this.context = context;
    this.options = new RollbackOptions(context);
  }

  @Override
  public void run() {
    AdminSession session = new AdminSession(context);
    Optional<ByteString> namespace = options.selector().namespaceKey();
    RevisionSpan span;
    if (revisions != null) {
      span = RevisionSpan.parse(revisions);
    } else {
      span =
          namespace.isPresent()
              ? findDeletion(session, namespace.get())
              : findLatestChange(session);
    }
    RollbackRequest.Builder request =
        RollbackRequest.newBuilder()
            .setTo(RevisionSelector.newBuilder().setRevision(span.first() - 1))
            .setBaseRevision(span.last())
            .setSkipChanged(true);
    options.run(session, session, request, this);
  }

  private RevisionSpan findLatestChange(AdminSession session) {
    if (!options.selector().isRestricted()) {
      throw CommandException.badArguments(
          "give the revisions to undo, which 'kvorum ctl history' lists, or select keys");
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
    return new RevisionSpan(deletion.first, deletion.last);
  }

  /// Finds the latest run of changes that belong to a deletion, given the newest first.
  private static final class Deletion {
    private long first;
    private long last;
    private boolean isComplete;

    void add(KeyChange change, long currentRevision) {
      String content = change.getVersion().getValue().getContent().toStringUtf8();
      boolean isDelete = !change.hasVersion();
      if (!isComplete && (isDelete || TERMINATING.matcher(content).find())) {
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
    return "Undoing %s %s in %s"
        .formatted(
            span.first() == span.last() ? "revision" : "revisions",
            span,
            options.selector().describe());
  }

  @Override
  public List<String> command(RollbackResponse preview) {
    return List.of("undo", span(preview).toString());
  }

  private static RevisionSpan span(RollbackResponse preview) {
    return new RevisionSpan(preview.getTo().getRevision() + 1, preview.getBaseRevision());
  }
}
