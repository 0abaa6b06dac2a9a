package io.kvorum.server.response;

import java.util.concurrent.CompletableFuture;

/// Produces one or more response messages, piece by piece. The [ResponseSender] calls both methods
/// on the call's event loop, so they must not block.
@FunctionalInterface
public interface ResponseSource {
  /// The result of a [#read] that has filled the last piece at once.
  CompletableFuture<Boolean> LAST = CompletableFuture.completedFuture(false);

  /// Fills the next piece, on any thread. It is not called again until the result has completed.
  ///
  /// @return whether more pieces follow. A failure must carry the call's [io.grpc.Status]. Once the
  ///   source is closed, it has to complete only if something has been put into the piece
  CompletableFuture<Boolean> read(Piece piece);

  /// Releases what the source holds. Called once: after the last piece has been read, or when the
  /// call ends, which can be during a read.
  default void close() {}
}
