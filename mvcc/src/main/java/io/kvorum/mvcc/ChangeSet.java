package io.kvorum.mvcc;

import java.util.List;

/// All changes in one main revision, ordered by sub revision.
public record ChangeSet(long revision, List<Change> changes) {
  public ChangeSet {
    changes = List.copyOf(changes);
  }
}
