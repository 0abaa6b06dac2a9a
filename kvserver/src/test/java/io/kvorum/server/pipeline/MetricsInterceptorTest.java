package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.server.admission.CallAccount;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetricsInterceptorTest {
  private final FakeCallRecorder recorder = new FakeCallRecorder();
  private final MetricsInterceptor interceptor =
      new MetricsInterceptor(new KVGrpc.KVImplBase() {}.bindService(), recorder, () -> 0);
  private final CallAccount account = CallAccount.current();

  /// `doctor` hangs up on the other members as soon as one has responded.
  @ParameterizedTest
  @CsvSource({
    "UNAVAILABLE, false, Unavailable",
    "UNAVAILABLE, true, Canceled",
    "RESOURCE_EXHAUSTED, true, Canceled",
    "OK, true, OK"
  })
  void callFails_afterItsClientHasHungUp_countsAsCanceled(
      Status.Code code, boolean hasHungUp, String expected) {
    ServerCallHandler<RangeRequest, RangeResponse> handler =
        (call, headers) -> {
          if (hasHungUp) {
            account.connection().close();
          }
          call.close(code.toStatus(), new Metadata());
          return new ServerCall.Listener<>() {};
        };

    Contexts.interceptCall(
            Context.current().withValue(CallAccount.KEY, account),
            new RecordingServerCall(),
            new Metadata(),
            (call, headers) -> interceptor.interceptCall(call, headers, handler))
        .onCancel();

    assertThat(recorder.events).containsExactly("Range started", "Range handled " + expected);
  }
}
