package io.kvorum.archive.provider;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Interprets `HTTPS_PROXY`, `HTTP_PROXY`, and `NO_PROXY`, in either case. Each of the first two
/// applies only to URLs with its scheme.
record ProxyVariables(Map<String, String> environment) {
  private static final int DEFAULT_PORT = 80;

  /// Returns how to reach a URL, or empty if there is no variable for its scheme.
  Optional<Proxy> route(URI target) {
    return variable(target.getScheme() + "_proxy")
        .map(unused -> proxyFor(target).map(ProxyVariables::toProxy).orElse(Proxy.NO_PROXY));
  }

  private static Proxy toProxy(URI url) {
    int port = url.getPort() < 0 ? DEFAULT_PORT : url.getPort();
    return new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(url.getHost(), port));
  }

  /// Returns the URL of the proxy for a URL, if it has one.
  Optional<URI> proxyFor(URI target) {
    String name = target.getScheme() + "_proxy";
    return variable(name).filter(unused -> !isExcluded(target)).map(url -> parse(name, url));
  }

  /// Returns a proxy's `user:password`, if it has a user.
  static Optional<String> userInfo(URI proxy) {
    return Optional.ofNullable(proxy.getUserInfo()).map(it -> it.contains(":") ? it : it + ":");
  }

  /// The error omits the value and the parser's message, which can have a password.
  private static URI parse(String name, String url) {
    String error = name.toUpperCase(Locale.ROOT) + " must have the form http://HOST:PORT";
    try {
      URI proxy = new URI(url.contains("://") ? url : "http://" + url);
      if (proxy.getHost() == null || !"http".equalsIgnoreCase(proxy.getScheme())) {
        throw new IllegalArgumentException(error);
      }
      return proxy;
    } catch (URISyntaxException unused) {
      throw new IllegalArgumentException(error);
    }
  }

  /// An entry matches a host and its subdomains, on any port unless it names one.
  private boolean isExcluded(URI target) {
    String host = "." + String.valueOf(target.getHost()).toLowerCase(Locale.ROOT);
    int port = target.getPort() < 0 ? defaultPort(target) : target.getPort();
    return Stream.of(variable("no_proxy").orElse("").toLowerCase(Locale.ROOT).split(","))
        .map(String::strip)
        .filter(entry -> !entry.isEmpty())
        .anyMatch(entry -> {
          String suffix = "." + entry.replaceFirst("^\\*?\\.", "");
          return entry.equals("*") || host.endsWith(suffix) || (host + ":" + port).endsWith(suffix);
        });
  }

  private static int defaultPort(URI target) {
    return "https".equals(target.getScheme()) ? 443 : DEFAULT_PORT;
  }

  private Optional<String> variable(String name) {
    return Stream.of(name.toUpperCase(Locale.ROOT), name)
        .map(it -> environment.getOrDefault(it, "").strip())
        .filter(value -> !value.isEmpty())
        .findFirst();
  }
}
