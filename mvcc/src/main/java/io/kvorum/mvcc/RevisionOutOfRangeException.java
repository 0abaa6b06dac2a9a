package io.kvorum.mvcc;

/// Thrown when a read requests a compacted or future revision. This is an expected condition, so no
/// stack trace is captured.
public final class RevisionOutOfRangeException extends RuntimeException {
  /// The reason the revision is unavailable.
  public enum Kind {
    COMPACTED,
    FUTURE
  }

  private final Kind kind;
  private final long requested;
  private final long compacted;

  private RevisionOutOfRangeException(Kind kind, long requested, long compacted) {
    super("revision " + requested + ": " + kind + ", compacted " + compacted, null, false, false);
    this.kind = kind;
    this.requested = requested;
    this.compacted = compacted;
  }

  static RevisionOutOfRangeException compacted(long requestedRevision, long compactedRevision) {
    return new RevisionOutOfRangeException(Kind.COMPACTED, requestedRevision, compactedRevision);
  }

  static RevisionOutOfRangeException future(long requestedRevision, long compactedRevision) {
    return new RevisionOutOfRangeException(Kind.FUTURE, requestedRevision, compactedRevision);
  }

  public Kind kind() {
    return kind;
  }

  public long requested() {
    return requested;
  }

  /// Returns the compacted revision at the time of the read.
  public long compacted() {
    return compacted;
  }
}
