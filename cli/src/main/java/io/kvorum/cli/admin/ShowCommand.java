package io.kvorum.cli.admin;

import static io.kvorum.cli.admin.Humanize.size;
import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.cli.output.Formatting;
import io.kvorum.proto.admin.KeyVersion;
import io.kvorum.proto.admin.KubernetesObject;
import io.kvorum.proto.admin.RevisionTime;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ShowResponse;
import io.kvorum.proto.admin.Value;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "show", description = "Show a key with its last change and its decoded value.")
final class ShowCommand implements Runnable {
  private final CommandContext context;

  @Parameters private ByteString key = ByteString.EMPTY;

  @Option(names = "--rev", description = "Read at this revision, time or age.")
  private RevisionArgument revision = RevisionArgument.none();

  @Mixin private SecretsOption secrets = new SecretsOption();

  ShowCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    ShowRequest request =
        ShowRequest.newBuilder()
            .setKey(key)
            .setAt(revision.selector())
            .setValues(secrets.values(SecretsOption.MAX_VALUE_BYTES))
            .build();
    AdminSession session = new AdminSession(context);
    ShowResponse response = await(session.admin().show(request));
    if (!response.hasVersion()) {
      throw new CommandException(
          Escaping.key(key) + " does not exist at revision " + response.getRevision());
    }
    session.printer().print(response, this::print);
  }

  private void print(ShowResponse response) {
    KeyVersion version = response.getVersion();
    Value value = version.getValue();
    printField("Key", Escaping.key(key));
    if (value.hasKubernetes()) {
      KubernetesObject object = value.getKubernetes();
      printField(
          "Object", Humanize.object(object) + " (" + Humanize.name(object.getApiVersion()) + ")");
    }
    printField("Size", size(value.getSize()));
    printField("Version", Long.toString(version.getVersion()));
    printField("Created", "revision " + version.getCreateRevision());
    printField(
        "Modified",
        Humanize.revision(
            RevisionTime.newBuilder()
                .setRevision(version.getModRevision())
                .setTimeMillis(response.getModified().getTimeMillis())
                .build()));
    printField("User", Humanize.author(response.getModified()));
    if (version.getLease() != 0) {
      printField("Lease", Formatting.leaseId(version.getLease()));
    }
    if (value.getSize() > 0) {
      context.println("");
      print(value);
    }
  }

  private void printField(String name, String value) {
    context.println("%-10s%s".formatted(name + ":", value));
  }

  private void print(Value value) {
    if (value.getFormat() == Value.Format.BINARY) {
      context.println("The value is binary. Use 'get --hex' to see its bytes.");
      return;
    }
    for (String line : SurrogateEscape.decode(value.getContent()).split("\n", 0)) {
      context.println(Escaping.line(line));
    }
    if (value.getTruncated()) {
      context.warn("The value is truncated after " + size(value.getContent().size()) + ".");
    }
    if (value.getMasked()) {
      context.warn("The Secret's data is masked. Use --show-secrets to see it.");
    }
  }
}
