package io.kvorum.cli.command;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/// Checks the backup files that are named on a command line.
public final class BackupFiles {
  private BackupFiles() {}

  /// Reading a backup requires random access, so pipes are not supported.
  public static void requireRegularFile(Path file) throws IOException {
    if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
      throw new CommandException(file + " is not a regular file");
    }
  }
}
