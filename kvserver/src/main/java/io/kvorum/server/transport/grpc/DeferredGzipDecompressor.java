package io.kvorum.server.transport.grpc;

import io.grpc.Codec;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import java.io.InputStream;

/// Accepts gzip-encoded messages but passes them through undecoded.
///
/// grpc-java would inflate them on the event loop, where two kilobytes can expand to megabytes. The
/// request marshaller recognizes such a message because its stream is not [io.grpc.KnownLength],
/// and inflates it on a thread pool.
final class DeferredGzipDecompressor implements Decompressor {
  static final DecompressorRegistry REGISTRY =
      DecompressorRegistry.emptyInstance()
          .with(new DeferredGzipDecompressor(), true)
          .with(Codec.Identity.NONE, false);

  private DeferredGzipDecompressor() {}

  @Override
  public String getMessageEncoding() {
    return "gzip";
  }

  @Override
  public InputStream decompress(InputStream compressed) {
    return compressed;
  }
}
