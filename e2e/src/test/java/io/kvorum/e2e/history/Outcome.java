package io.kvorum.e2e.history;

import java.util.List;

/// The result of a request, from the client's point of view.
public sealed interface Outcome {
  /// The server responded.
  ///
  /// @param revision the revision in the response header
  /// @param succeeded whether a write took effect: a delete found its key, or a comparison was true
  /// @param keyValues the result of a range request, in order
  record Completed(long revision, boolean succeeded, List<ObservedKeyValue> keyValues)
      implements Outcome {
    public Completed {
      keyValues = List.copyOf(keyValues);
    }

    public static Completed write(long revision) {
      return new Completed(revision, true, List.of());
    }

    public static Completed unchanged(long revision) {
      return new Completed(revision, false, List.of());
    }
  }

  /// The request failed with an error that guarantees it had no effect.
  record Rejected() implements Outcome {}

  /// The request failed but may have taken effect, as after a timeout or a lost connection.
  record Unknown() implements Outcome {}
}
