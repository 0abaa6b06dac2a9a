package io.kvorum.client;

/// Signals that a read or watch needs a revision that has been compacted. To recover, scan the keys
/// again and watch from the next revision, or use a [Cache], which does that by itself.
public final class CompactedException extends ClientException {
  private static final long serialVersionUID = 1;

  /// Creates an exception. Applications need this only to fake a client.
  public CompactedException(String message) {
    super(Reason.COMPACTED, Outcome.NOT_APPLIED, message, null);
  }
}
