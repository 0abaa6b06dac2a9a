package io.kvorum.archive.provider;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;

/// Fails a call whose response is too large. The SDK parses listings and errors on the heap,
/// whatever their size, so a broken server could otherwise exhaust the memory of every member.
final class ResponseSizeLimiter implements ExecutionInterceptor {
  /// Enough for a page of 1,000 names of the greatest length, with every byte URL-encoded.
  static final int MAX_BYTES = 4 << 20;

  /// Limits the XML tags as well, because the parser allocates several objects for each element,
  /// however short it is. A page has 1,000 entries of about twenty tags each.
  static final int MAX_TAGS = 64_000;

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    boolean isObject =
        context.request() instanceof GetObjectRequest && context.httpResponse().isSuccessful();
    return isObject ? context.responseBody() : context.responseBody().map(LimitedStream::new);
  }

  private static final class LimitedStream extends FilterInputStream {
    private long bytes;
    private long tags;

    LimitedStream(InputStream body) {
      super(body);
    }

    @Override
    public int read() throws IOException {
      byte[] next = new byte[1];
      return read(next, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(next[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      int read = super.read(target, offset, length);
      for (int i = 0; i < read; i++) {
        bytes++;
        tags += target[offset + i] == '<' ? 1 : 0;
      }
      if (bytes > MAX_BYTES || tags > MAX_TAGS) {
        throw new IOException("the server's response is too large");
      }
      return read;
    }
  }
}
