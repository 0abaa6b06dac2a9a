package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/// Assertions about failed calls.
final class ClientAssertions {
  private ClientAssertions() {}

  /// Asserts that `call` throws a [ClientException], or joins a future that failed with one.
  static void assertFails(Reason reason, Outcome outcome, ThrowingCallable call) {
    Throwable thrown = catchThrowable(call);
    assertThat(thrown instanceof CompletionException ? thrown.getCause() : thrown)
        .isInstanceOfSatisfying(
            ClientException.class,
            e ->
                assertThat(List.of(e.reason(), e.outcome()))
                    .as(e.toString())
                    .isEqualTo(List.of(reason, outcome)));
  }

  /// Returns the lease that the server has stored for a key of a namespace, or 0. The API does not
  /// reveal that of a key with a TTL.
  static long storedLease(TestNamespace namespace, String key) {
    var rpc = ((DefaultKvorumClient) namespace.client()).runtime.rpc();
    return rpc.kv().get(namespace.prefix() + key).join().getKvs(0).getLease();
  }
}
