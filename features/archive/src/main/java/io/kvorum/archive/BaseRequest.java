package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.proto.admin.PurgeBase;
import java.util.concurrent.CompletableFuture;

/// A purge's request for a base ahead of schedule (spec/archive.md §3).
///
/// Its purpose is that an operator can delete all objects before `index`, which are the only ones
/// that can hold purged history. For that to be safe, the timeline needs a base at or after that
/// index. It also needs such a segment, because a writer that loses its last segment starts a new
/// chain.
///
/// @param index a log index at which the store had applied the purge
record BaseRequest(long index, CompletableFuture<PurgeBase> outcome) {
  boolean isMetBy(ArchiveObject object) {
    return object.position().index() >= index;
  }

  void succeed(String timeline, Base base) {
    outcome.complete(
        PurgeBase.newBuilder()
            .setTimeline(timeline)
            .setName(base.name())
            .setRevision(base.revision())
            .setCleanIndex(index)
            .build());
  }

  void fail(String error) {
    outcome.complete(PurgeBase.newBuilder().setError(error).build());
  }
}
