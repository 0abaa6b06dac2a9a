package io.kvorum.raft.peer;

/// Identifies one start of a member to its peers, so that they notice if its volume is rolled back
/// to an earlier one (raft-M12).
///
/// A counter alone would miss the most likely rollback. Suppose that a volume is copied in epoch 4,
/// and that the member then restarts and acknowledges writes in epoch 5. If the copy is put back,
/// it also starts epoch 5, and looks like a member that has merely reconnected. Each start
/// therefore draws a random ID, which the copy cannot know.
///
/// @param epoch counts the starts, except those that [KnownPeers#beginBoot] skips
/// @param id tells apart two starts with the same epoch
public record Boot(long epoch, long id) {
  /// The first start needs no ID, because the store UUID is new.
  public static final Boot FIRST = new Boot(1, 0);

  /// Returns true if a directory whose latest start is this one cannot have gone through
  /// `recorded`, the start that a peer remembers.
  public boolean hasForgotten(Boot recorded) {
    return epoch < recorded.epoch || (epoch == recorded.epoch && id != recorded.id);
  }
}
