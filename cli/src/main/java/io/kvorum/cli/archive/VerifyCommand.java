package io.kvorum.cli.archive;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ScratchDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "verify",
    description = "Prove that an archive can be restored, in a scratch directory.")
public final class VerifyCommand implements Callable<Integer> {
  private final CommandContext context;

  @Parameters(paramLabel = "<archive>", description = "A directory or s3://bucket/prefix.")
  private String location = "";

  @Mixin private RestorePoint point = new RestorePoint();

  @Option(
      names = "--scratch-dir",
      paramLabel = "<dir>",
      description = "Where to restore (default: the temporary directory).")
  private Path scratchParent = Path.of(System.getProperty("java.io.tmpdir"));

  public VerifyCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    ArchiveRestorer archive = point.open(location, context);
    try (ScratchDirectory scratch = ScratchDirectory.createIn(scratchParent)) {
      var _ = archive.restoreInto(scratch, 0);
    } catch (DataDirectoryException e) {
      throw new CommandException(e);
    }
    long revision = archive.plan().revision();
    if (archive.hasWarned()) {
      throw new CommandException(
          "revision %d can be restored, but the archive is damaged".formatted(revision));
    }
    context.println("Revision %d can be restored.".formatted(revision));
    return 0;
  }
}
