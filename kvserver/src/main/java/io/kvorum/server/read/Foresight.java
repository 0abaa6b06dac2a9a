package io.kvorum.server.read;

/// What this member knows about committed entries before it has applied them: the command that it
/// is applying, and the entries behind it that have arrived (decision 19).
///
/// Some reads need no more than this. They are answered at once, as if the entries had been
/// applied. That is still linearizable, because the entries were committed before the answer.
///
/// @param leasesIndex up to this index, it is known which leases the entries end or grant
/// @param pastIndex up to this index, no entry compacts history, so earlier revisions stay readable
/// @param revision the store's revision once the entry at `pastIndex` is applied
public record Foresight(long leasesIndex, long pastIndex, long revision) {
  /// Nothing is known about entries that are not applied.
  public static final Foresight NONE = new Foresight(0, 0, 0);
}
