package io.kvorum.replica.membership;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;

/// A listen or advertise URL. `text` is the URL exactly as configured; it appears in the member
/// list and is used to derive IDs.
///
/// For `unix` and `unixs`, `host` is the full socket path and `port` is 0.
public record ListenUrl(Scheme scheme, String host, int port, String text)
    implements Comparable<ListenUrl> {
  private static final int MAX_PORT = 65_535;

  /// The supported URL schemes.
  public enum Scheme {
    HTTP,
    HTTPS,
    UNIX,
    UNIXS;

    public boolean isEncrypted() {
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

  /// Returns whether `text` is a single valid URL.
  public static boolean isValid(String text) {
    try {
      of(text);
      return true;
    } catch (InvalidUrlException e) {
      return false;
    }
  }

  /// Returns etcd's error message if `text` is not a valid URL list.
  public static Optional<String> validateList(String text) {
    try {
      parseList(text);
      return Optional.empty();
    } catch (InvalidUrlException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /// Parses a comma-separated, possibly empty list of URLs. The result is sorted and deduplicated.
  public static List<ListenUrl> parseList(String text) throws InvalidUrlException {
    TreeSet<ListenUrl> urls = new TreeSet<>();
    if (!text.isEmpty()) {
      for (String part : text.split(",", -1)) {
        urls.add(of(part.strip()));
      }
    }
    return List.copyOf(urls);
  }

  /// Parses one URL, which must not have a path.
  public static ListenUrl of(String text) throws InvalidUrlException {
    int colon = text.indexOf("://");
    if (colon < 0) {
      throw new InvalidUrlException("URL scheme must be http, https, unix, or unixs: " + text);
    }
    return switch (text.substring(0, colon).toLowerCase(Locale.ROOT)) {
      case "http" -> parseTcp(Scheme.HTTP, text);
      case "https" -> parseTcp(Scheme.HTTPS, text);
      case "unix" -> parseUnix(Scheme.UNIX, text, colon);
      case "unixs" -> parseUnix(Scheme.UNIXS, text, colon);
      default ->
          throw new InvalidUrlException("URL scheme must be http, https, unix, or unixs: " + text);
    };
  }

  private static ListenUrl parseUnix(Scheme scheme, String text, int colon)
      throws InvalidUrlException {
    String path = text.substring(colon + 3);
    if (path.isEmpty()) {
      throw new InvalidUrlException("URL address does not have the form \"host:port\": " + text);
    }
    return new ListenUrl(scheme, path, 0, text);
  }

  private static ListenUrl parseTcp(Scheme scheme, String text) throws InvalidUrlException {
    URI uri;
    try {
      uri = new URI(text);
    } catch (URISyntaxException e) {
      throw new InvalidUrlException("parse \"" + text + "\": " + e.getReason());
    }
    String authority = uri.getRawAuthority();
    int colon = authority == null ? -1 : authority.lastIndexOf(':');
    int start = authority == null ? 0 : authority.lastIndexOf('@') + 1;
    if (authority == null || colon <= start || authority.endsWith("]")) {
      throw new InvalidUrlException("URL address does not have the form \"host:port\": " + text);
    }
    if (uri.getRawPath() != null && !uri.getRawPath().isEmpty()) {
      throw new InvalidUrlException("URL must not contain a path: " + text);
    }
    String host = authority.substring(start, colon);
    String bareHost =
        host.startsWith("[") ? host.substring(1, host.length() - 1).replace("%25", "%") : host;
    return new ListenUrl(scheme, bareHost, port(authority.substring(colon + 1), text), text);
  }

  private static int port(String digits, String text) throws InvalidUrlException {
    if (!digits.matches("[0-9]{1,5}") || Integer.parseInt(digits) > MAX_PORT) {
      throw new InvalidUrlException("URL address does not have the form \"host:port\": " + text);
    }
    return Integer.parseInt(digits);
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
    return text.compareTo(other.text);
  }

  @Override
  public String toString() {
    return text;
  }
}
