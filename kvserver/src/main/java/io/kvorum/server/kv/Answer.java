package io.kvorum.server.kv;

import io.grpc.MethodDescriptor;
import java.io.InputStream;

/// The answer to a call whose answers can be large: either a message object, or the encoded bytes
/// of such a message.
///
/// @param <M> the message type that the client reads

sealed interface Answer<M> {
  record Whole<M>(M message) implements Answer<M> {}

  /// The bytes can be sent only once.
  record Large<M>(LargeAnswer bytes) implements Answer<M> {}

  /// Encodes both forms of answers. The client receives the same bytes in either case.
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
