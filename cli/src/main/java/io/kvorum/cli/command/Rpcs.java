package io.kvorum.cli.command;

import io.grpc.Status;
import io.kvorum.client.core.RpcException;
import io.kvorum.common.ErrorMessages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Blocking calls on top of the asynchronous client.
public final class Rpcs {
  private Rpcs() {}

  /// Waits for a response.
  ///
  /// @throws RpcException if the call failed
  public static <T> T await(CompletableFuture<T> response) {
    try {
      return response.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /// Whether a call failed because the server does not implement Kvorum's own services.
  public static boolean isNotKvorum(RpcException error) {
    return error.code() == Status.Code.UNIMPLEMENTED
        && String.valueOf(error.getMessage()).contains("kvorum.v1.");
  }

  /// Describes a failed call in one line. Errors from the server are passed through unchanged.
  public static String describe(RpcException error) {
    if (isNotKvorum(error)) {
      return "the server is not Kvorum: it lacks the admin API, which this command needs";
    }
    String message = String.valueOf(error.getMessage());
    if (error.code() == Status.Code.DEADLINE_EXCEEDED && !message.startsWith("etcdserver: ")) {
      return "request timed out (see --command-timeout)";
    }
    // The message of a connection failure already includes its cause.
    return error.code() == Status.Code.UNAVAILABLE ? message : ErrorMessages.of(error);
  }
}
