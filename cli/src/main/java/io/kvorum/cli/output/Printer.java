package io.kvorum.cli.output;

import com.google.protobuf.Message;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.RangeResponse;

/// Prints results in one [OutputFormat]. Every method throws [UnsupportedFormatException] if the
/// format has no representation for its argument.
public interface Printer {
  void print(Message response);

  void print(CommandReport report);

  /// Prints a response that is not meaningful without its request. The `simple` format prints
  /// `summary` instead of the response.
  default void print(Message response, String summary) {
    print(response);
  }

  /// Prints a time-to-live response, including the lease's attached keys.
  default void printWithKeys(LeaseTimeToLiveResponse response) {
    print(response);
  }

  /// Prints only the values of a range.
  default void printValues(RangeResponse response) {
    throw new UnsupportedFormatException();
  }
}
