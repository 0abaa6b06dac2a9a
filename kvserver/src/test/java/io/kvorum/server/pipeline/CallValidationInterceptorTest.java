package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.server.rpc.RpcTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests spec/api.md §4.1 step 4 without a network, because the grpc-java client refuses to send
/// these values.
class CallValidationInterceptorTest {
  private static final String VERSION = "client-api-version";
  private static final byte[] NOT_UTF8 = {'3', (byte) 0xc3, (byte) 0x28};
  private static final byte[] UTF8 = "3.6é".getBytes(StandardCharsets.UTF_8);

  private final CallValidationInterceptor interceptor =
      new CallValidationInterceptor(
          RpcTable.SERVER,
          new FixedServingState(true, false),
          new LeaderRequiredStreams(new FixedServingState(true, false), () -> Runnable::run),
          new CallValidationInterceptor.HandlerStarter() {
            @Override
            public <ReqT, RespT> ServerCall.Listener<ReqT> start(
                ServerCall<ReqT, RespT> call,
                Metadata headers,
                ServerCallHandler<ReqT, RespT> handler) {
              return ClientCredentials.of(headers, call.getAttributes())
                  .start(call, headers, handler);
            }
          });

  /// Case 71.
  @Test
  void clientApiVersionThatIsNotUtf8_checked_closesTheCall() {
    assertThat(statusFor(VERSION, NOT_UTF8))
        .hasValueSatisfying(status -> {
          assertThat(status.getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
          assertThat(status.getDescription()).isEqualTo("etcdserver: invalid client api version");
        });
  }

  @Test
  void clientApiVersion_validOrAbsent_passes() {
    assertThat(statusFor(VERSION, UTF8)).isEmpty();
    assertThat(statusFor("other", NOT_UTF8)).isEmpty();
  }

  @Test
  void severalVersions_checked_firstOneWins() {
    byte[] name = VERSION.getBytes(StandardCharsets.US_ASCII);

    assertThat(statusFor(InternalMetadata.newMetadata(name, UTF8, name, NOT_UTF8))).isEmpty();
    assertThat(statusFor(InternalMetadata.newMetadata(name, NOT_UTF8, name, UTF8))).isPresent();
  }

  /// etcd 20941: tokens appeared in logs.
  @Test
  void credentialsWithToken_toString_hidesToken() {
    assertThat(new ClientCredentials(Optional.of("abc.7"), Optional.empty()).toString())
        .doesNotContain("abc", "7");
  }

  @Test
  void token_inTheMetadata_reachesTheHandler() {
    assertThat(tokenAtHandler("token", "abc.7")).contains("abc.7");
    assertThat(tokenAtHandler("authorization", "Bearer abc.7")).contains("abc.7");
    assertThat(tokenAtHandler("other", "abc.7")).isEmpty();
  }

  /// Returns the token visible to the handler when a request message arrives.
  private Optional<String> tokenAtHandler(String key, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value);
    List<ClientCredentials> seenCredentials = new ArrayList<>();
    ServerCall.Listener<RangeRequest> handler =
        interceptor.interceptCall(
            new RecordingServerCall(),
            headers,
            (_, _) ->
                new ServerCall.Listener<>() {
                  @Override
                  public void onMessage(RangeRequest request) {
                    seenCredentials.add(ClientCredentials.current());
                  }
                });
    handler.onMessage(RangeRequest.getDefaultInstance());
    return seenCredentials.getFirst().token();
  }

  private Optional<Status> statusFor(String key, byte[] value) {
    return statusFor(InternalMetadata.newMetadata(key.getBytes(StandardCharsets.US_ASCII), value));
  }

  /// Returns the rejection status, or empty if the call reached its handler.
  private Optional<Status> statusFor(Metadata headers) {
    RecordingServerCall call = new RecordingServerCall();
    boolean[] reached = new boolean[1];
    interceptor.interceptCall(
        call,
        headers,
        (_, _) -> {
          reached[0] = true;
          return new ServerCall.Listener<RangeRequest>() {};
        });
    assertThat(reached[0]).isNotEqualTo(call.status.isPresent());
    return call.status;
  }
}
