package io.kvorum.raft.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.net.URLDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The target of an HTTP request, interpreted as etcd does on all of its ports (spec/operations.md
/// §2).
public record RequestTarget(String rawPath, String rawQuery) {
  private static final int MAX_PARAMETERS = 64;
  private static final Pattern TARGET =
      Pattern.compile("(?:https?://[^/?]*+|(?=/|\\*$))([^?\\p{Cntrl}]*+)\\??(\\P{Cntrl}*+)");
  private static final Pattern MALFORMED = Pattern.compile("%(?!\\p{XDigit}{2})");

  /// Returns decoder settings that accept what etcd does and RFC 9112 allows: a bare LF in the
  /// head, and a repeated identical length.
  public static HttpDecoderConfig decoderConfig() {
    return new HttpDecoderConfig()
        .setStrictLineParsing(false)
        .setAllowDuplicateContentLengths(true);
  }

  /// Returns empty if the request is malformed, or its host is missing or ambiguous.
  public static Optional<RequestTarget> of(HttpRequest request) {
    int hosts = request.headers().getAll(HttpHeaderNames.HOST).size();
    boolean isHostValid =
        hosts == 1 || (hosts == 0 && !request.protocolVersion().equals(HttpVersion.HTTP_1_1));
    boolean isMisplacedAsterisk =
        request.uri().equals("*") && !request.method().equals(HttpMethod.OPTIONS);
    return request.decoderResult().isSuccess() && isHostValid && !isMisplacedAsterisk
        ? parse(request.uri())
        : Optional.empty();
  }

  private static Optional<RequestTarget> parse(String text) {
    Matcher parts = TARGET.matcher(text);
    if (!parts.matches() || MALFORMED.matcher(parts.group(1)).find()) {
      return Optional.empty();
    }
    return Optional.of(new RequestTarget(parts.group(1), parts.group(2)));
  }

  /// Returns the decoded path.
  public String path() {
    return URLDecoder.decode(rawPath.replace("+", "%2B"), UTF_8);
  }

  /// Returns the location to redirect to, unless the path is already normal.
  public Optional<String> redirect() {
    return Optional.of(normalPath()).filter(path -> !path.equals(rawPath)).map(this::withPath);
  }

  /// Returns a location with the same query.
  public String withPath(String path) {
    // Browsers take a backslash for a slash, and two slashes for another host.
    return path.replace("\\", "%5C") + (rawQuery.isEmpty() ? "" : "?" + rawQuery);
  }

  /// Returns the raw path without empty, `.` and `..` segments.
  public String normalPath() {
    Deque<String> segments = new ArrayDeque<>();
    for (String segment : rawPath.split("/", -1)) {
      switch (segment) {
        case "", "." -> {}
        case ".." -> segments.pollLast();
        default -> segments.add(segment);
      }
    }
    return "/"
        + String.join("/", segments)
        + (rawPath.endsWith("/") && !segments.isEmpty() ? "/" : "");
  }

  /// Returns the well-formed parameters, decoded. One without `=` has the value "".
  public Map<String, List<String>> query() {
    Map<String, List<String>> parameters = new TreeMap<>();
    for (String parameter : rawQuery.split("&", MAX_PARAMETERS)) {
      if (!parameter.isEmpty()
          && !parameter.contains(";")
          && !MALFORMED.matcher(parameter).find()) {
        String[] pair = parameter.split("=", 2);
        parameters
            .computeIfAbsent(URLDecoder.decode(pair[0], UTF_8), name -> new ArrayList<>())
            .add(pair.length == 1 ? "" : URLDecoder.decode(pair[1], UTF_8));
      }
    }
    return parameters;
  }
}
