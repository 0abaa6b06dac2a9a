package io.kvorum.server.service.kv;

import io.grpc.MethodDescriptor;
import java.io.InputStream;

/// A potentially large response: either a message object or its encoded bytes.
///
/// @param <M> the message type seen by the client

sealed interface ResponsePayload<M> {
  record Materialized<M>(M message) implements ResponsePayload<M> {}

  /// The bytes can be sent only once.
  record Encoded<M>(LargeResponse bytes) implements ResponsePayload<M> {}

  /// Marshals both variants to identical bytes.
  record Marshaller<M>(MethodDescriptor.Marshaller<M> delegate)
      implements MethodDescriptor.Marshaller<ResponsePayload<M>> {

    @Override
    public InputStream stream(ResponsePayload<M> responsePayload) {
      return switch (responsePayload) {
        case ResponsePayload.Materialized<M>(var message) -> delegate.stream(message);
        case ResponsePayload.Encoded<M>(var bytes) -> bytes;
      };
    }

    @Override
    public ResponsePayload<M> parse(InputStream stream) {
      return new ResponsePayload.Materialized<>(delegate.parse(stream));
    }
  }
}
