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

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    boolean isObject =
        context.request() instanceof GetObjectRequest && context.httpResponse().isSuccessful();
    return isObject ? context.responseBody() : context.responseBody().map(LimitedStream::new);
  }

  private static final class LimitedStream extends FilterInputStream {
    private long bytes;

    LimitedStream(InputStream body) {
      super(body);
    }

    @Override
    public int read() throws IOException {
      count(1);
      return super.read();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      int read = super.read(target, offset, length);
      count(Math.max(0, read));
      return read;
    }

    private void count(int moreBytes) throws IOException {
      bytes += moreBytes;
      if (bytes > MAX_BYTES) {
        throw new IOException("the server's response is larger than " + MAX_BYTES + " bytes");
      }
    }
  }
}
