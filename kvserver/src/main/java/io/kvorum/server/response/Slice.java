package io.kvorum.server.response;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/// Passes on only those of the bytes written to it that are in `[from, to)`.
final class Slice extends OutputStream {
  /// Larger values bypass the encoder's buffer.
  private static final int BUFFER_BYTES = 256;

  private final CodedOutputStream out;
  private final long from;
  private final long to;
  private long position;

  private Slice(CodedOutputStream out, long from, long to) {
    this.out = out;
    this.from = from;
    this.to = to;
  }

  static void write(Encoder whole, long from, long to, CodedOutputStream out) throws IOException {
    CodedOutputStream part = CodedOutputStream.newInstance(new Slice(out, from, to), BUFFER_BYTES);
    whole.writeTo(part);
    part.flush();
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    int start = Math.clamp(from - position, 0, length);
    int end = Math.clamp(to - position, start, length);
    out.writeRawBytes(bytes, offset + start, end - start);
    position += length;
  }
}
