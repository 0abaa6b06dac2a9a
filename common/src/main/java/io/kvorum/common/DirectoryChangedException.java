package io.kvorum.common;

import java.io.IOException;
import java.nio.file.Path;

/// Thrown when a path of a [DirectoryPin] no longer leads to the same place.
public final class DirectoryChangedException extends IOException {
  public DirectoryChangedException(Path path) {
    super(path + " was replaced while in use; a volume has been mounted, unmounted, or moved");
  }
}
