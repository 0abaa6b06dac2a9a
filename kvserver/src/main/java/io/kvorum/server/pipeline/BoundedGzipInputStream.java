package io.kvorum.server.pipeline;

import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/// A gzip stream that guards against stack overflow. [GZIPInputStream] recurses once for each empty
/// member (RFC 1952 §2.2) that it skips, and such a member is only 20 bytes long.
final class BoundedGzipInputStream extends GZIPInputStream {
  private static final int MAX_DEPTH = 64;

  private int depth;

  BoundedGzipInputStream(InputStream compressed) throws IOException {
    super(compressed);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    if (depth == MAX_DEPTH) {
      throw new ZipException("too many empty gzip members");
    }
    depth++;
    try {
      return super.read(buffer, offset, length);
    } finally {
      depth--;
    }
  }
}
