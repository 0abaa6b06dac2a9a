package io.kvorum.archive.provider;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import com.github.luben.zstd.util.Native;
import io.kvorum.archive.Compression;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/// Compresses with the native Zstandard library, which is loaded with this class.
public final class Zstandard implements Compression {
  /// A fast level that omits the entropy coding of literals, so that compressing takes less CPU
  /// time than it saves in encryption.
  private static final int LEVEL = -1;

  static {
    loadLibrary();
  }

  @SuppressWarnings("restricted") // the launcher enables native access
  private static void loadLibrary() {
    String os = System.getProperty("os.name").startsWith("Mac") ? "darwin" : "linux";
    try {
      // The distribution has it in lib/native, so that it needs no executable temporary directory.
      System.loadLibrary("zstd-jni-" + os + "-" + System.getProperty("os.arch"));
      Native.assumeLoaded();
    } catch (UnsatisfiedLinkError notInstalled) {
      try {
        Native.load(); // from the library's own jar, which the distribution lacks
      } catch (UnsatisfiedLinkError unused) {
        throw notInstalled;
      }
    }
  }

  @Override
  public OutputStream compress(OutputStream out) throws IOException {
    return new ZstdOutputStreamNoFinalizer(out, LEVEL);
  }

  @Override
  public InputStream decompress(InputStream in) throws IOException {
    return new ZstdInputStreamNoFinalizer(in);
  }
}
