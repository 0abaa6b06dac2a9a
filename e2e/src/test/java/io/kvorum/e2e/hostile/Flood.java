package io.kvorum.e2e.hostile;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.kvorum.e2e.badinput.RawHttp2;
import io.kvorum.e2e.badinput.RawHttp2.Header;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;

/// Describes many identical gRPC calls and how they misbehave. By default each call is
/// well-behaved: it sends its request, half-closes, and reads the response. Must not be modified
/// once passed to an [Attacker].
final class Flood {
  private final String method;
  private final List<Header> extraHeaders = new ArrayList<>();

  /// One length-prefixed message. All calls share it, so a flood costs the client little memory.
  byte[] message;

  long bodyBytes;
  boolean halfCloses = true;
  boolean readsResponses = true;
  boolean honorsSettings = true;

  private Flood(MethodDescriptor<?, ?> method, ByteString request) {
    this.method = method.getFullMethodName();
    this.message = lengthPrefixed(0, request);
    this.bodyBytes = message.length;
  }

  static Flood of(MethodDescriptor<?, ?> method, MessageLite.Builder request) {
    return of(method, request.build().toByteString());
  }

  static Flood of(MethodDescriptor<?, ?> method, ByteString request) {
    return new Flood(method, request);
  }

  private static byte[] lengthPrefixed(int compressedFlag, ByteString request) {
    return ByteBuffer.allocate(5 + request.size())
        .put((byte) compressedFlag)
        .putInt(request.size())
        .put(request.asReadOnlyByteBuffer())
        .array();
  }

  Flood gzipped() {
    ByteString.Output compressed = ByteString.newOutput();
    try (OutputStream gzip = new GZIPOutputStream(compressed)) {
      gzip.write(message, 5, message.length - 5);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    message = lengthPrefixed(1, compressed.toByteString());
    bodyBytes = message.length;
    return withHeaders(List.of(new Header("grpc-encoding", "gzip")));
  }

  Flood withHeaders(List<Header> headers) {
    extraHeaders.addAll(headers);
    return this;
  }

  /// Sends the request `count` times on each stream, and never half-closes it.
  Flood streaming(long count) {
    bodyBytes = count * message.length;
    halfCloses = false;
    return this;
  }

  /// Withholds the last byte of the request.
  Flood incomplete() {
    bodyBytes = message.length - 1L;
    halfCloses = false;
    return this;
  }

  /// Grants each stream a tiny flow-control window, and never extends it.
  Flood unread() {
    readsResponses = false;
    return this;
  }

  /// Never acknowledges the server's SETTINGS, and disregards its limit on concurrent streams.
  Flood ignoringSettings() {
    honorsSettings = false;
    return this;
  }

  byte[] headerBlock(Optional<String> token) {
    List<Header> headers = new ArrayList<>(extraHeaders);
    token.ifPresent(value -> headers.add(new Header("token", value)));
    return ByteString.copyFrom(RawHttp2.grpcHeaders(method))
        .concat(ByteString.copyFrom(RawHttp2.headers(headers)))
        .toByteArray();
  }
}
