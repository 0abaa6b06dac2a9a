package io.kvorum.server.net;

import io.grpc.Codec;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import java.io.InputStream;

/// Accepts gzip-compressed messages, but passes them on as they are.
///
/// grpc-java would inflate them on the event loop, where two kilobytes can turn into megabytes. The
/// request marshaller recognizes such a message by a stream that is not [io.grpc.KnownLength], and
/// has it inflated on a pool.
final class DeferredGzip implements Decompressor {
  static final DecompressorRegistry REGISTRY =
      DecompressorRegistry.emptyInstance()
          .with(new DeferredGzip(), true)
          .with(Codec.Identity.NONE, false);

  private DeferredGzip() {}

  @Override
  public String getMessageEncoding() {
    return "gzip";
  }

  @Override
  public InputStream decompress(InputStream compressed) {
    return compressed;
  }
}
