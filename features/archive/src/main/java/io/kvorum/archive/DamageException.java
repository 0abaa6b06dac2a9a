package io.kvorum.archive;

import java.io.IOException;

/// An object that is missing, or is not what its name says.
final class DamageException extends IOException {
  private static final long serialVersionUID = 1;

  DamageException(Timeline timeline, ArchiveObject object, String problem) {
    super(timeline.pathOf(object) + " " + problem);
  }
}
