package io.kvorum.server.transport.grpc;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;

/// Reads headers as the client has sent them.
public final class RawMetadata {
  private RawMetadata() {}

  /// Returns a key for a header's bytes. grpc-java's public keys replace what is not ASCII, which
  /// would hide invalid UTF-8 that etcd rejects.
  public static Metadata.Key<byte[]> key(String name) {
    return InternalMetadata.keyOf(
        name,
        new InternalMetadata.TrustedAsciiMarshaller<byte[]>() {
          @Override
          public byte[] toAsciiString(byte[] value) {
            return value;
          }

          @Override
          public byte[] parseAsciiString(byte[] serialized) {
            return serialized;
          }
        });
  }
}
