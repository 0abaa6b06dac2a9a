package io.kvorum.client;

/// Converts keys or values to and from bytes. Implementations must be thread-safe. An exception
/// fails the call with the reason `CODEC_FAILED`. If it comes from decoding the value of a
/// [KeyValue], it fails only [KeyValue#value].
///
/// ```java
/// Codec<Job> jobs = Codec.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, Job.class));
/// ```
public interface Codec<T> {
  byte[] encode(T value) throws Exception;

  T decode(byte[] bytes) throws Exception;

  /// Returns the codec for UTF-8. It rejects malformed input rather than replacing it.
  static Codec<String> string() {
    return Utf8Codec.INSTANCE;
  }

  /// Returns the codec that leaves bytes as they are.
  static Codec<Bytes> bytes() {
    return of(Bytes::toByteArray, Bytes::copyOf);
  }

  /// Returns a codec that stores a value as a UTF-8 string, such as `text(Object::toString,
  /// Long::valueOf)`.
  static <T> Codec<T> text(Converter<T, String> formatter, Converter<String, T> parser) {
    return of(
        value -> string().encode(formatter.convert(value)),
        bytes -> parser.convert(string().decode(bytes)));
  }

  /// Returns a codec made of two functions.
  static <T> Codec<T> of(Converter<T, byte[]> encoder, Converter<byte[], T> decoder) {
    return new Codec<>() {
      @Override
      public byte[] encode(T value) throws Exception {
        return encoder.convert(value);
      }

      @Override
      public T decode(byte[] bytes) throws Exception {
        return decoder.convert(bytes);
      }
    };
  }

  /// A function that can throw a checked exception.
  @FunctionalInterface
  interface Converter<A, B> {
    B convert(A value) throws Exception;
  }
}
