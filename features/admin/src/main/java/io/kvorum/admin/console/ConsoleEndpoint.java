package io.kvorum.admin.console;

import com.google.protobuf.ByteString;
import io.kvorum.admin.console.ConsoleFiles.StaticFile;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.http.StaticSite;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.kvorum.server.transport.net.SimpleHttpResponse.Header;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the web console's static files under `/ui/` (spec/operations.md §2, decision 26).
///
/// A cached file is sent from the event loop. Other requests wait in a bounded queue, which
/// occupies at most one thread of the executor.
public final class ConsoleEndpoint implements StaticSite {
  private static final Logger log = LoggerFactory.getLogger(ConsoleEndpoint.class);
  private static final String ROOT = "/ui/";
  private static final String ROOT_WITHOUT_SLASH = "/ui";

  /// Enough for several browsers that request all modules at once. Further requests get 429.
  private static final int MAX_PENDING_LOADS = 512;

  private static final List<Header> SECURITY_HEADERS =
      List.of(
          new Header(
              "content-security-policy",
              "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:;"
                  + " connect-src 'self'; base-uri 'none'; form-action 'none';"
                  + " frame-ancestors 'none'"),
          new Header("x-content-type-options", "nosniff"),
          new Header("referrer-policy", "no-referrer"));

  private final ConsoleFiles files;
  private final Executor loadExecutor;
  private final Queue<HttpExchange> pendingLoads = new LinkedBlockingQueue<>(MAX_PENDING_LOADS);
  private final AtomicBoolean isLoading = new AtomicBoolean();

  /// @param loadExecutor the executor that reads files; must not be an event loop
  public ConsoleEndpoint(Executor loadExecutor) {
    this.files = new ConsoleFiles(ConsoleEndpoint.class.getClassLoader());
    this.loadExecutor = loadExecutor;
  }

  /// Logs the console's URL, if it is served on a TCP port. The client URLs serve no HTTP if there
  /// are separate HTTP URLs.
  public static void logUrl(MemberConfig config) {
    MemberConfig.Listeners listeners = config.listeners();
    List<ListenUrl> urls =
        listeners.httpUrls().isEmpty()
            ? config.identity().advertisedUrls().clientUrls()
            : listeners.httpUrls();
    urls.stream()
        .filter(url -> !url.scheme().isUnixSocket())
        .map(url -> url.scheme() + "://" + url.address() + "/ui/")
        .findFirst()
        .ifPresent(url -> log.atInfo().addKeyValue("url", url).log("serving the web console"));
  }

  @Override
  public boolean handles(String path) {
    return path.startsWith(ROOT) || path.equals(ROOT_WITHOUT_SLASH);
  }

  @Override
  public void handle(HttpExchange exchange) {
    String method = exchange.request().method();
    if (!method.equals("GET") && !method.equals("HEAD")) {
      exchange.addHeaders(List.of(new Header("allow", "GET, HEAD")));
      exchange.send(SimpleHttpResponse.METHOD_NOT_ALLOWED);
    } else if (exchange.request().path().equals(ROOT_WITHOUT_SLASH)) {
      // The location is relative, because a reverse proxy may have removed a path prefix.
      exchange.send(
          new SimpleHttpResponse(302, List.of(new Header("location", "ui/")), ByteString.EMPTY));
    } else {
      files
          .cached(fileName(exchange))
          .ifPresentOrElse(file -> send(exchange, file), () -> enqueue(exchange));
    }
  }

  private static String fileName(HttpExchange exchange) {
    String name = exchange.request().path().substring(ROOT.length());
    return name.isEmpty() ? "index.html" : name;
  }

  private void enqueue(HttpExchange exchange) {
    if (pendingLoads.offer(exchange)) {
      loadIfIdle();
    } else {
      exchange.send(SimpleHttpResponse.TOO_MANY_REQUESTS);
    }
  }

  private void loadIfIdle() {
    if (!pendingLoads.isEmpty() && isLoading.compareAndSet(false, true)) {
      loadExecutor.execute(() -> {
        for (HttpExchange next; (next = pendingLoads.poll()) != null; ) {
          load(next);
        }
        isLoading.set(false);
        loadIfIdle();
      });
    }
  }

  private void load(HttpExchange exchange) {
    try {
      files
          .load(fileName(exchange))
          .ifPresentOrElse(
              file -> exchange.loop().execute(() -> send(exchange, file)),
              () -> exchange.send(SimpleHttpResponse.NOT_FOUND));
    } catch (IOException e) {
      log.atWarn().setCause(e).log("failed to read a file of the web console");
      exchange.send(SimpleHttpResponse.text(500, "Internal Server Error\n"));
    }
  }

  /// Sends a file, or 304 if the browser has it. Browsers revalidate on each use, so that they do
  /// not mix the modules of two versions after an upgrade.
  private static void send(HttpExchange exchange, StaticFile file) {
    exchange.addHeaders(SECURITY_HEADERS);
    exchange.addHeaders(
        List.of(new Header("etag", file.etag()), new Header("cache-control", "no-cache")));
    boolean isUnmodified =
        exchange.request().header("if-none-match").orElse("").contains(file.etag());
    exchange.send(
        new SimpleHttpResponse(
            isUnmodified ? 304 : 200,
            List.of(new Header("content-type", file.contentType())),
            file.content()));
  }
}
