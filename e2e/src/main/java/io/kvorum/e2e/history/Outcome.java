package io.kvorum.e2e.history;

import java.util.List;

/// The result of a request, as far as its client knows it.
public sealed interface Outcome {
  /// The request was answered.
  ///
  /// @param revision the revision in the header of the response
  /// @param succeeded whether a write changed anything: a delete found its key, or a comparison
  ///   held
  /// @param pairs the pairs that a range returned, in order
  record Done(long revision, boolean succeeded, List<ObservedKeyValue> keyValues)
      implements Outcome {
    public Done {
      keyValues = List.copyOf(keyValues);
    }

    public static Done write(long revision) {
      return new Done(revision, true, List.of());
    }

    public static Done unchanged(long revision) {
      return new Done(revision, false, List.of());
    }
  }

  /// The request failed with an error which says that it had no effect.
  record Rejected() implements Outcome {}

  /// The request failed, for example with a timeout or a broken connection, and may have had an
  /// effect.
  record Unknown() implements Outcome {}
}
