package io.kvorum.mvcc;

import java.util.Comparator;

/// Identifies a change in the store's history, like etcd's `Revision{Main, Sub}`. `main` is the
/// client-visible revision, incremented once per write request; `sub` orders the changes within
/// that request.
public record Revision(long main, int sub) implements Comparable<Revision> {
  private static final Comparator<Revision> ORDER =
      Comparator.comparingLong(Revision::main).thenComparingInt(Revision::sub);

  /// Returns the exclusive end of main revision `mainRevision`.
  public static Revision endOf(long mainRevision) {
    return new Revision(mainRevision + 1, 0);
  }

  boolean isAtOrBefore(long otherMainRevision, int otherSubRevision) {
    return main < otherMainRevision || (main == otherMainRevision && sub <= otherSubRevision);
  }

  @Override
  public int compareTo(Revision other) {
    return ORDER.compare(this, other);
  }
}
