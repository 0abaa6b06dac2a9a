package io.kvorum.server.kv;

import io.grpc.MethodDescriptor;
import java.io.InputStream;

/// A potentially large response: either a message object or its encoded bytes.
///
/// @param <M> the message type seen by the client

sealed interface Answer<M> {
  record Whole<M>(M message) implements Answer<M> {}

  /// The bytes can be sent only once.
  record Large<M>(LargeAnswer bytes) implements Answer<M> {}

  /// Marshals both variants to identical bytes.
  record Marshaller<M>(MethodDescriptor.Marshaller<M> messages)
      implements MethodDescriptor.Marshaller<Answer<M>> {

    @Override
    public InputStream stream(Answer<M> answer) {
      return switch (answer) {
        case Answer.Whole<M>(var message) -> messages.stream(message);
        case Answer.Large<M>(var bytes) -> bytes;
      };
    }

    @Override
    public Answer<M> parse(InputStream stream) {
      return new Answer.Whole<>(messages.parse(stream));
    }
  }
}
