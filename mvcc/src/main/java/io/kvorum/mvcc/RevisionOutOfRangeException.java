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
  private final long requestedRevision;
  private final long compacted;

  private RevisionOutOfRangeException(Kind kind, long requestedRevision, long compacted) {
    super(
        "revision " + requestedRevision + ": " + kind + ", compacted " + compacted,
        null,
        false,
        false);
    this.kind = kind;
    this.requestedRevision = requestedRevision;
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

  public long requestedRevision() {
    return requestedRevision;
  }

  /// Returns the compacted revision at the time of the read.
  public long compacted() {
    return compacted;
  }
}
