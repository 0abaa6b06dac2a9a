package io.kvorum.replica.membership;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;

/// A listen or advertise URL. `value` is the URL exactly as configured; it appears in the member
/// list and is used to derive IDs.
///
/// For `unix` and `unixs`, `host` is the full socket path and `port` is 0.
public record ListenUrl(Scheme scheme, String host, int port, String value)
    implements Comparable<ListenUrl> {
  private static final int MAX_PORT = 65_535;

  /// The supported URL schemes.
  public enum Scheme {
    HTTP,
    HTTPS,
    UNIX,
    UNIXS;

    public boolean usesTls() {
      return this == HTTPS || this == UNIXS;
    }

    public boolean isUnixSocket() {
      return this == UNIX || this == UNIXS;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Thrown for a malformed URL. The message matches etcd's.
  public static final class InvalidUrlException extends Exception {
    public InvalidUrlException(String message) {
      super(message);
    }
  }

  /// Returns whether `value` is a single valid URL.
  public static boolean isValid(String value) {
    try {
      parse(value);
      return true;
    } catch (InvalidUrlException e) {
      return false;
    }
  }

  /// Returns etcd's error message if `value` is not a valid URL list.
  public static Optional<String> validateList(String value) {
    try {
      parseList(value);
      return Optional.empty();
    } catch (InvalidUrlException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /// Parses a comma-separated, possibly empty list of URLs. The result is sorted and deduplicated.
  public static List<ListenUrl> parseList(String value) throws InvalidUrlException {
    TreeSet<ListenUrl> urls = new TreeSet<>();
    if (!value.isEmpty()) {
      for (String part : value.split(",", -1)) {
        urls.add(parse(part.strip()));
      }
    }
    return List.copyOf(urls);
  }

  /// Parses one URL, which must not have a path.
  public static ListenUrl parse(String value) throws InvalidUrlException {
    int colon = value.indexOf(":/");
    if (colon < 0) {
      throw new InvalidUrlException("URL scheme must be http, https, unix, or unixs: " + value);
    }
    return switch (value.substring(0, colon).toLowerCase(Locale.ROOT)) {
      case "http" -> parseTcp(Scheme.HTTP, value);
      case "https" -> parseTcp(Scheme.HTTPS, value);
      case "unix" -> parseUnix(Scheme.UNIX, value, colon);
      case "unixs" -> parseUnix(Scheme.UNIXS, value, colon);
      default ->
          throw new InvalidUrlException("URL scheme must be http, https, unix, or unixs: " + value);
    };
  }

  private static ListenUrl parseUnix(Scheme scheme, String value, int colon)
      throws InvalidUrlException {
    String path = value.substring(colon + 1).replaceFirst("^//", "");
    if (path.isEmpty()) {
      throw new InvalidUrlException("URL address does not have the form \"host:port\": " + value);
    }
    return new ListenUrl(scheme, path, 0, value);
  }

  private static ListenUrl parseTcp(Scheme scheme, String value) throws InvalidUrlException {
    URI uri;
    try {
      uri = new URI(value);
    } catch (URISyntaxException e) {
      throw new InvalidUrlException("parse \"" + value + "\": " + e.getReason());
    }
    String authority = uri.getRawAuthority();
    int colon = authority == null ? -1 : authority.lastIndexOf(':');
    int start = authority == null ? 0 : authority.lastIndexOf('@') + 1;
    if (authority == null || colon <= start || authority.endsWith("]")) {
      throw new InvalidUrlException("URL address does not have the form \"host:port\": " + value);
    }
    if (uri.getRawPath() != null && !uri.getRawPath().isEmpty()) {
      throw new InvalidUrlException("URL must not contain a path: " + value);
    }
    String host = authority.substring(start, colon);
    if (host.contains(":") && !host.startsWith("[")) {
      throw new InvalidUrlException("URL address does not have the form \"host:port\": " + value);
    }
    String unbracketedHost =
        host.startsWith("[") ? host.substring(1, host.length() - 1).replace("%25", "%") : host;
    return new ListenUrl(
        scheme, unbracketedHost, port(authority.substring(colon + 1), value), value);
  }

  private static int port(String digits, String value) throws InvalidUrlException {
    if (!digits.matches("[0-9]{1,5}") || Integer.parseInt(digits) > MAX_PORT) {
      throw new InvalidUrlException("URL address does not have the form \"host:port\": " + value);
    }
    return Integer.parseInt(digits);
  }

  /// Returns whether only this machine can connect to the URL. Names are not resolved.
  public boolean isLocal() {
    return scheme.isUnixSocket() || isLoopback(host);
  }

  /// Returns whether `host` is `localhost` or a loopback address.
  private static boolean isLoopback(String host) {
    return host.matches("(?i)localhost|127(\\.[0-9]+){3}|::1");
  }

  /// Returns `host:port`, or the path of a Unix domain socket.
  public String address() {
    if (scheme.isUnixSocket()) {
      return host;
    }
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  @Override
  public int compareTo(ListenUrl other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
