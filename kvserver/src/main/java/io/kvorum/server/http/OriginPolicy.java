package io.kvorum.server.http;

import io.kvorum.server.http.HttpEndpoints.HttpAccess;
import io.kvorum.server.transport.net.RequestHead;
import io.kvorum.server.transport.net.SimpleHttpResponse.Header;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Decides which web pages may use a member through a visitor's browser (spec/operations.md §2,
/// decision 26).
///
/// Omitting the CORS headers is not enough, because browsers send form posts and open WebSockets
/// without a preflight request. Both carry an `Origin` header that the page cannot forge.
final class OriginPolicy {
  private static final String ANY = "*";
  private static final Pattern ORIGIN = Pattern.compile("(https?)://(.+)");
  private static final Pattern AUTHORITY = Pattern.compile("(\\[[^\\]]+]|[^:\\[\\]]+)(?::(\\d+))?");

  /// Hosts that browsers do not look up in the DNS, so that an attacker cannot rebind them.
  private static final Pattern LITERAL_HOST =
      Pattern.compile("localhost|\\d{1,3}(\\.\\d{1,3}){3}|\\[[0-9a-f:.]+]");

  enum Verdict {
    ALLOWED,
    /// `--host-whitelist` is set, and a plaintext request is for another host.
    HOST_NOT_WHITELISTED,
    /// The page is from another origin, which is not in `--cors`.
    CROSS_ORIGIN,
    /// The page is from the same origin, but under a name that could have been rebound.
    UNKNOWN_HOST
  }

  private final HttpAccess access;

  OriginPolicy(HttpAccess access) {
    this.access = access;
  }

  /// @param isEncrypted whether the request arrived over TLS
  Verdict check(RequestHead request, boolean isEncrypted) {
    Authority host = Authority.parse(request.header("host").orElse(""));
    if (!isEncrypted && !access.hostWhitelist().isEmpty() && !isWhitelisted(host)) {
      return Verdict.HOST_NOT_WHITELISTED;
    }
    Optional<String> origin = request.header("origin");
    if (origin.isEmpty() || allowedOrigin(request).isPresent()) {
      return Verdict.ALLOWED;
    }
    // This header can only make the check stricter, so it does not matter who has set it.
    boolean isHttps = isEncrypted || request.header("x-forwarded-proto").orElse("").equals("https");
    if (!isSameOrigin(origin.get(), host, isHttps)) {
      return Verdict.CROSS_ORIGIN;
    }
    boolean isKnown =
        LITERAL_HOST.matcher(host.name()).matches()
            || host.isIn(access.advertisedHosts())
            || isWhitelisted(host);
    return isKnown ? Verdict.ALLOWED : Verdict.UNKNOWN_HOST;
  }

  /// Whether no other site can read the response: the request has no origin, and its host cannot be
  /// rebound. Health probes and scrapes are such requests.
  static boolean isDirect(RequestHead request) {
    Authority host = Authority.parse(request.header("host").orElse(""));
    return request.header("origin").isEmpty() && LITERAL_HOST.matcher(host.name()).matches();
  }

  /// Returns the headers that let a page from another origin read the response, if it may.
  List<Header> corsHeaders(RequestHead request) {
    return allowedOrigin(request)
        .map(origin ->
            List.of(
                new Header("access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE"),
                new Header("access-control-allow-origin", origin),
                new Header("access-control-allow-headers", "accept, content-type, authorization")))
        .orElse(List.of());
  }

  /// Returns the entry of `--cors` that matches the request.
  private Optional<String> allowedOrigin(RequestHead request) {
    return access.corsOrigins().contains(ANY)
        ? Optional.of(ANY)
        : request.header("origin").filter(access.corsOrigins()::contains);
  }

  private boolean isWhitelisted(Authority host) {
    return access.hostWhitelist().contains(ANY) || host.isIn(access.hostWhitelist());
  }

  /// An `https` page may arrive in plaintext, through a proxy that terminates TLS. An `http` page
  /// may not use HTTPS, because anyone on the network could have altered it.
  private static boolean isSameOrigin(String origin, Authority host, boolean isHttps) {
    Matcher page = ORIGIN.matcher(origin);
    if (!page.matches()) {
      return false; // includes "null", the origin of local files and sandboxed frames
    }
    boolean isHttpsPage = page.group(1).equals("https");
    String defaultPort = isHttpsPage ? "443" : "80";
    return (isHttpsPage || !isHttps)
        && Authority.parse(page.group(2)).orPort(defaultPort).equals(host.orPort(defaultPort));
  }

  /// @param name the host in lowercase, with brackets around an IPv6 address
  private record Authority(String name, Optional<String> port) {
    static Authority parse(String value) {
      String lowercase = value.toLowerCase(Locale.ROOT);
      Matcher parts = AUTHORITY.matcher(lowercase);
      return parts.matches()
          ? new Authority(parts.group(1), Optional.ofNullable(parts.group(2)))
          : new Authority(lowercase, Optional.empty());
    }

    Authority orPort(String defaultPort) {
      return new Authority(name, Optional.of(port.orElse(defaultPort)));
    }

    boolean isIn(List<String> hosts) {
      return hosts.stream()
          .anyMatch(host -> name.equalsIgnoreCase(host) || name.equalsIgnoreCase("[" + host + "]"));
    }
  }
}
