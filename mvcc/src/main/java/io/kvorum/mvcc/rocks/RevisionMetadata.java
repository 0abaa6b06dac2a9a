package io.kvorum.mvcc.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.common.Invariant;

/// When, by whom and why a revision was created. Stored in the revision's first history entry, and
/// in each live record that it writes (spec/mvcc.md §2.1, §2.3).
///
/// @param timeMillis milliseconds since the Unix epoch
/// @param user the name of the authenticated user; empty if there is none
public record RevisionMetadata(long timeMillis, String user, Cause cause) {
  /// The largest difference in time that is attributed to drift or to a delayed proposal rather
  /// than to a wrong clock. Must be identical on all members.
  public static final long MAX_SKEW_MILLIS = 5_000;

  /// What created a revision.
  public enum Cause {
    /// A client's put, delete, transaction or lease revocation.
    REQUEST,
    /// A member's own write, such as removing the key of an abandoned lock call.
    INTERNAL,
    /// The leader's revocation of an expired lease.
    LEASE_EXPIRY
  }

  public RevisionMetadata {
    Invariant.check(timeMillis >= 0, "negative revision time: %d", timeMillis);
  }

  /// Returns this metadata with its time raised to that of the previous revision, unless that is
  /// more than [#MAX_SKEW_MILLIS] later.
  public RevisionMetadata following(long previousMillis) {
    long skewMillis = previousMillis - timeMillis;
    return skewMillis > 0 && skewMillis <= MAX_SKEW_MILLIS
        ? new RevisionMetadata(previousMillis, user, cause)
        : this;
  }

  /// Returns the two bits that stand for the cause. 0 stands for the absence of metadata.
  int causeCode() {
    return switch (cause) {
      case REQUEST -> 1;
      case INTERNAL -> 2;
      case LEASE_EXPIRY -> 3;
    };
  }

  /// Encodes the time and the user.
  byte[] encode() {
    byte[] name = user.getBytes(UTF_8);
    ByteWriter out =
        new ByteWriter(
            ByteWriter.varintSize(timeMillis) + ByteWriter.varintSize(name.length) + name.length);
    out.writeVarint(timeMillis);
    out.writeVarint(name.length);
    out.writeBytes(name, 0, name.length);
    return out.finish();
  }

  /// @param in reads from `bytes`
  static RevisionMetadata readFrom(ByteReader in, byte[] bytes, int causeCode) {
    long timeMillis = in.readVarint();
    int userSize = in.readVarint31();
    return new RevisionMetadata(
        timeMillis,
        new String(bytes, in.skip(userSize), userSize, UTF_8),
        switch (causeCode) {
          case 1 -> Cause.REQUEST;
          case 2 -> Cause.INTERNAL;
          default -> Cause.LEASE_EXPIRY;
        });
  }
}
