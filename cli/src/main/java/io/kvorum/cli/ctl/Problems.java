package io.kvorum.cli.ctl;

import io.grpc.Status;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Outcome;
import javax.net.ssl.SSLException;

/// Describes failed calls in the words of etcd's Go client, except that it says why certificates do
/// not fit. etcdctl only says that its time is over.
final class Problems {
  private Problems() {}

  static String text(ClientException failure) {
    String message = Utf8.encode(String.valueOf(failure.getMessage()));
    if (message.startsWith("etcdserver: ") || failure.getCause() instanceof SSLException) {
      return message;
    }
    if (failure.code() == Status.Code.DEADLINE_EXCEEDED || couldNotConnect(failure)) {
      return "context deadline exceeded";
    }
    return withCode(failure);
  }

  /// Like [#text], for commands in which etcdctl shows an error as it has received it.
  static String withCode(ClientException failure) {
    String message = Utf8.encode(String.valueOf(failure.getMessage()));
    return "rpc error: code = " + goName(failure.code()) + " desc = " + message;
  }

  /// The exit status. A refused login counts as a failed connection, because etcdctl logs in when
  /// it connects.
  static int status(ClientException failure) {
    return String.valueOf(failure.getMessage()).startsWith("etcdserver: authentication failed")
        ? Failure.NO_CONNECTION
        : Failure.FAILED;
  }

  /// Whether the call failed because no connection could be made. etcdctl then waits until its time
  /// is over.
  private static boolean couldNotConnect(ClientException failure) {
    return failure.code() == Status.Code.UNAVAILABLE && failure.outcome() == Outcome.NOT_DONE;
  }

  /// Converts the name of a status code to Go's spelling: `RESOURCE_EXHAUSTED` to
  /// `ResourceExhausted`.
  private static String goName(Status.Code code) {
    StringBuilder name = new StringBuilder();
    boolean isFirst = true;
    for (char letter : code.name().toCharArray()) {
      if (letter != '_') {
        name.append(isFirst ? letter : Character.toLowerCase(letter));
      }
      isFirst = letter == '_';
    }
    return code == Status.Code.CANCELLED ? "Canceled" : name.toString();
  }
}
