package io.kvorum.archive.provider;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/// A server on loopback that plays S3, STS, or a proxy. Until it is closed, the SDK's system
/// properties lead to it, and keep the SDK from the machine's files and its metadata service.
final class MockS3 implements AutoCloseable {
  static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);

  final List<Request> requests = new CopyOnWriteArrayList<>();
  final Map<String, String> environment = new HashMap<>();
  private final Map<String, String> properties = new HashMap<>();
  private final HttpServer server;
  private volatile Function<Request, Response> responder = _ -> Response.ok(listing(""));

  record Request(String method, URI uri, Headers headers) {
    String query() {
      return Objects.toString(uri.getQuery(), "");
    }

    String header(String name) {
      return Objects.toString(headers.getFirst(name), "");
    }
  }

  record Response(int status, Map<String, String> headers, String body) {
    static Response ok(String body) {
      return new Response(200, Map.of(), body);
    }

    static Response error(int status, String code, String message) {
      String body = "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, message);
      return new Response(status, Map.of(), body);
    }

    Response withBody(String text) {
      return new Response(status, headers, text);
    }

    Response withHeader(String name, String value) {
      return new Response(status, Map.of(name, value), body);
    }
  }

  MockS3() throws IOException {
    this(HttpServer.create(ANY_PORT, 0), "http");
  }

  MockS3(HttpServer server, String scheme) {
    this.server = server;
    set("aws.endpointUrl", scheme + "://127.0.0.1:" + port());
    set("aws.region", "us-east-1");
    set("aws.accessKeyId", "id");
    set("aws.secretAccessKey", "secret");
    set("aws.maxAttempts", "1");
    set("aws.disableEc2Metadata", "true");
    set("aws.configFile", "/nonexistent");
    set("aws.sharedCredentialsFile", "/nonexistent");
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            var request =
                new Request(
                    exchange.getRequestMethod(),
                    exchange.getRequestURI(),
                    exchange.getRequestHeaders());
            requests.add(request);
            Response response = responder.apply(request);
            byte[] body = response.body().getBytes(UTF_8);
            response.headers().forEach(exchange.getResponseHeaders()::add);
            exchange.sendResponseHeaders(response.status(), body.length == 0 ? -1 : body.length);
            exchange.getResponseBody().write(body);
          }
        });
    server.start();
  }

  static String listing(String contents) {
    return "<ListBucketResult><Name>bucket</Name><EncodingType>url</EncodingType>"
        + contents
        + "</ListBucketResult>";
  }

  static String object(String key) {
    return "<Contents><Key>" + key + "</Key><Size>1</Size></Contents>";
  }

  int port() {
    return server.getAddress().getPort();
  }

  void set(String property, String value) {
    properties.put(property, value);
    System.setProperty(property, value);
  }

  void respond(Function<Request, Response> next) {
    responder = next;
  }

  S3Store newStore() {
    return newStore(S3Store.SOCKET_TIMEOUT);
  }

  S3Store newStore(Duration socketTimeout) {
    return new S3Store("bucket", "archive/", new S3Clients(environment, socketTimeout));
  }

  @Override
  public void close() {
    server.stop(0);
    properties.keySet().forEach(System::clearProperty);
  }
}
