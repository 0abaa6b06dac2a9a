package io.kvorum.server.http;

import com.google.protobuf.ByteString;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.kvorum.server.transport.net.SimpleHttpResponse.Header;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/// Serves `/metrics` in the Prometheus text format, gzipped if the client accepts it. Rendering
/// takes milliseconds, so it runs off the event loop. Scrapes that arrive in the meantime are
/// coalesced and share the next result, so a flood of them cannot starve other scrapers.
final class MetricsEndpoint implements HttpExchange.Handler {
  private static final Pattern GZIP = Pattern.compile("gzip(?! *; *q=0[.0]* *(,|$))");
  private static final Header CONTENT_TYPE =
      new Header("content-type", "text/plain; version=0.0.4; charset=utf-8");

  private final Supplier<String> renderer;
  private final Executor renderExecutor;
  private final IntConsumer statusListener;
  private final BlockingQueue<HttpExchange> pendingScrapes = new LinkedBlockingQueue<>();
  private final AtomicBoolean isRendering = new AtomicBoolean();

  /// @param statusListener notified of the HTTP status of each response
  MetricsEndpoint(Supplier<String> renderer, Executor renderExecutor, IntConsumer statusListener) {
    this.renderer = renderer;
    this.renderExecutor = renderExecutor;
    this.statusListener = statusListener;
  }

  @Override
  public void handle(HttpExchange exchange) {
    statusListener.accept(200);
    pendingScrapes.add(exchange);
    renderIfIdle();
  }

  private void renderIfIdle() {
    if (!pendingScrapes.isEmpty() && isRendering.compareAndSet(false, true)) {
      renderExecutor.execute(() -> {
        try {
          respondToPending();
        } finally {
          isRendering.set(false);
          renderIfIdle();
        }
      });
    }
  }

  private void respondToPending() {
    List<HttpExchange> scrapes = new ArrayList<>();
    pendingScrapes.drainTo(scrapes);
    ByteString body = ByteString.copyFromUtf8(renderer.get());
    SimpleHttpResponse uncompressed = new SimpleHttpResponse(200, List.of(CONTENT_TYPE), body);
    SimpleHttpResponse compressed =
        scrapes.stream().anyMatch(MetricsEndpoint::acceptsGzip)
            ? new SimpleHttpResponse(
                200, List.of(CONTENT_TYPE, new Header("content-encoding", "gzip")), gzip(body))
            : uncompressed;
    for (HttpExchange scrape : scrapes) {
      scrape.send(acceptsGzip(scrape) ? compressed : uncompressed);
    }
  }

  private static boolean acceptsGzip(HttpExchange scrape) {
    return GZIP.matcher(scrape.request().header("accept-encoding").orElse("")).find();
  }

  private static ByteString gzip(ByteString body) {
    ByteString.Output compressed = ByteString.newOutput();
    try (OutputStream out = new GZIPOutputStream(compressed)) {
      body.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // in-memory writes cannot fail
    }
    return compressed.toByteString();
  }
}
