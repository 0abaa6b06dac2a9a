package io.kvorum.client;

import java.util.Optional;
import java.util.concurrent.CompletionStage;

/// A background activity, such as a watch or a registration, that continues until it is closed.
public interface Subscription extends AutoCloseable {
  /// Completes when the activity has ended: normally after [#close], and otherwise with the
  /// [ClientException] that ended it.
  CompletionStage<Void> done();

  /// Returns what keeps the activity from following the store, or empty if nothing does. That is an
  /// outage, or a password, permission, or certificate that the cluster rejects. The activity
  /// retries until it is closed. Only [#done] tells why it has ended.
  default Optional<ClientException> failure() {
    return Optional.empty();
  }

  /// Ends the activity. A running callback completes, but no further ones start. Safe to call from
  /// a callback, and more than once.
  @Override
  void close();
}
