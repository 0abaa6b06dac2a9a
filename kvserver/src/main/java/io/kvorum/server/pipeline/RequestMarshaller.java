package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.kvorum.replica.kv.RequestValidator;
import io.kvorum.replica.kv.RequestValidator.ValidationError;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.RequestMarshaller.Decoded;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.function.Supplier;

/// Decodes requests and enforces size and nesting limits. Error messages match grpc-go's.
///
/// A message is copied out of the transport's buffers once. Its keys and values alias that copy,
/// and unknown fields are discarded. Both the copy and the decoded objects ([HeapSizeEstimator])
/// are charged to the call before they are allocated.
final class RequestMarshaller implements MethodDescriptor.Marshaller<Decoded<Message>> {
  /// The protobuf nesting depth of the deepest valid transaction: two levels per transaction
  /// (itself and the enclosing operation), plus two for the innermost operations. The parser is
  /// recursive and rejects anything deeper.
  static final int MAX_MESSAGE_DEPTH = 2 * RequestValidator.MAX_TXN_DEPTH + 2;

  /// Messages up to this size are always accepted on an admitted call. Otherwise a client that
  /// exceeds its share would also lose its keep-alives and watches.
  private static final int SMALL_MESSAGE_BYTES = 1 << 10;

  /// The transport charges a fixed amount for every call, which includes this much for the bytes of
  /// a message, and as much for its objects. A typical request thus needs no charge of its own.
  private static final int BASE_CHARGE_BYTES = 384;

  private final HeapSizeEstimator sizeEstimator;
  private final Parser<? extends Message> parser;
  private final int maxBytes;

  RequestMarshaller(Message prototype, int maxBytes) {
    this.sizeEstimator = new HeapSizeEstimator(prototype.getDescriptorForType(), MAX_MESSAGE_DEPTH);
    this.parser = DiscardUnknownFieldsParser.wrap(prototype.getParserForType());
    this.maxBytes = maxBytes;
  }

  @Override
  public Decoded<Message> parse(InputStream stream) {
    CallAccount account = CallAccount.current();
    if (stream instanceof KnownLength) {
      return tryDecode(() -> read(stream, account));
    }
    // A stream of unknown length is still compressed; see DeferredGzipDecompressor.
    return tryDecode(() -> deferDecompression(readAll(stream, account), account));
  }

  private Decoded<Message> deferDecompression(ByteString compressed, CallAccount account) {
    return new Decoded.Compressed<>(() ->
        tryDecode(() -> {
          try (InputStream gzipStream = new BoundedGzipInputStream(compressed.newInput())) {
            ByteString bytes = readAll(gzipStream, account);
            return decode(bytes, bytes.size(), account);
          } finally {
            account.charge(-compressed.size());
          }
        }));
  }

  /// @param chargedBytes the amount already charged for `bytes`
  private Decoded<Message> decode(ByteString bytes, long chargedBytes, CallAccount account)
      throws IOException, StatusException {
    long objectBytes = sizeEstimator.estimate(bytes);
    if (!account.connection().fitsWithinSoftLimit(bytes.size() + objectBytes)) {
      throw GrpcErrors.REQUEST_TOO_LARGE.asException();
    }
    charge(account, bytesOverBaseCharge(objectBytes));
    return new Decoded.Message<>(parse(bytes), chargedBytes + bytesOverBaseCharge(objectBytes));
  }

  /// Returns the part of `bytes` that [#BASE_CHARGE_BYTES] does not cover.
  private static long bytesOverBaseCharge(long bytes) {
    return Math.max(0, bytes - BASE_CHARGE_BYTES);
  }

  private interface DecodeTask {
    Decoded<Message> run() throws IOException, StatusException;
  }

  private static Decoded<Message> tryDecode(DecodeTask decodeTask) {
    try {
      return decodeTask.run();
    } catch (StatusException e) {
      return new Decoded.Invalid<>(e.getStatus());
    } catch (InvalidProtocolBufferException e) {
      return new Decoded.Invalid<>(parseErrorStatus(e));
    } catch (IOException e) {
      return new Decoded.Invalid<>(
          Status.INTERNAL.withDescription("grpc: failed to read the request").withCause(e));
    } catch (RuntimeException | StackOverflowError e) {
      return new Decoded.Invalid<>(UnexpectedFailures.toStatus(e));
    }
  }

  private Decoded<Message> read(InputStream stream, CallAccount account)
      throws IOException, StatusException {
    int length = stream.available();
    if (length > maxBytes) {
      throw tooLarge(length).asException();
    }
    charge(account, bytesOverBaseCharge(length));
    byte[] bytes = new byte[length];
    int read = stream.readNBytes(bytes, 0, length);
    return decode(
        UnsafeByteOperations.unsafeWrap(bytes, 0, read), bytesOverBaseCharge(length), account);
  }

  /// Reads a stream of unknown length, charging for the buffer as it grows.
  private ByteString readAll(InputStream stream, CallAccount account)
      throws IOException, StatusException {
    byte[] bytes = {};
    int length = 0;
    while (length == bytes.length) {
      if (length > maxBytes) {
        throw tooLarge(length).asException();
      }
      int capacity = (int) Math.min(Math.max(2L * length, SMALL_MESSAGE_BYTES), maxBytes + 1L);
      charge(account, capacity - length);
      bytes = Arrays.copyOf(bytes, capacity);
      length += stream.readNBytes(bytes, length, capacity - length);
    }
    account.charge(length - bytes.length);
    return ByteString.copyFrom(bytes, 0, length);
  }

  private static void charge(CallAccount account, long bytes) throws StatusException {
    if (bytes <= SMALL_MESSAGE_BYTES) {
      account.charge(bytes);
    } else if (!account.tryCharge(bytes)) {
      throw GrpcErrors.TOO_MANY_REQUESTS.asException();
    }
  }

  private Message parse(ByteString bytes) throws InvalidProtocolBufferException {
    CodedInputStream input = bytes.newCodedInput();
    input.enableAliasing(true);
    input.setRecursionLimit(MAX_MESSAGE_DEPTH);
    Message message = parser.parseFrom(input);
    input.checkLastTagWas(0);
    return message;
  }

  private Status tooLarge(int bytes) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max (%d vs. %d)".formatted(bytes, maxBytes));
  }

  private static Status parseErrorStatus(InvalidProtocolBufferException e) {
    String detail = String.valueOf(e.getMessage());
    if (detail.contains("too many levels of nesting")) {
      return GrpcErrors.toStatus(ValidationError.TOO_MANY_OPERATIONS);
    }
    return Status.INTERNAL.withDescription("grpc: error unmarshalling request: " + detail);
  }

  /// Only used by in-process clients, since a server never serializes requests.
  @Override
  public InputStream stream(Decoded<Message> request) {
    return switch (request) {
      case Decoded.Message<Message>(var message, var chargedBytes) ->
          new ByteArrayInputStream(message.toByteArray());
      case Decoded.Compressed<Message>(var inflate) -> stream(inflate.get());
      case Decoded.Invalid<Message>(var status) -> throw status.asRuntimeException();
    };
  }

  /// The result of decoding a request. A marshaller cannot close a call with a custom status, so
  /// errors are passed on to the call handler.
  sealed interface Decoded<T> {
    /// A decoded message.
    ///
    /// @param chargedBytes the amount charged to the call for the message
    record Message<T>(T message, long chargedBytes) implements Decoded<T> {}

    /// A message that is still compressed.
    ///
    /// @param inflate decompresses and decodes it; too slow to run on an event loop
    record Compressed<T>(Supplier<Decoded<T>> inflate) implements Decoded<T> {}

    /// A message that could not be decoded, with the status to return to the client.
    record Invalid<T>(Status status) implements Decoded<T> {}
  }
}
