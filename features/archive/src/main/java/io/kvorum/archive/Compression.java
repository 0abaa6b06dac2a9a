package io.kvorum.archive;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/// Compresses objects in the Zstandard format. Thread-safe. A returned stream must be closed, which
/// frees its native memory, and closes the stream that it wraps.
public interface Compression {
  OutputStream compress(OutputStream out) throws IOException;

  /// Reading fails if `in` is not in the format.
  InputStream decompress(InputStream in) throws IOException;
}
