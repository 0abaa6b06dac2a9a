package io.kvorum.e2e;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/// Chooses the random seed of a test run.
public final class Seeds {
  private static final long DEFAULT_SEED = 20_261;

  private Seeds() {}

  /// Returns `-Dkvorum.seed` if it is set. Otherwise derives the seed from the commit hash, so that
  /// it varies between commits but is reproducible for each.
  public static long forThisRun() {
    return Long.getLong("kvorum.seed", fromCommit());
  }

  private static long fromCommit() {
    try {
      Process git =
          new ProcessBuilder("git", "rev-parse", "HEAD")
              .directory(Path.of(System.getProperty("kvorum.root", ".")).toFile())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      String commit = new String(git.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
      return commit.length() < 12 ? DEFAULT_SEED : Long.parseLong(commit.substring(0, 12), 16);
    } catch (IOException e) {
      return DEFAULT_SEED;
    }
  }
}
