package io.kvorum.raft.peer;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// A parsed peer URL: the address at which other members reach a member.
///
/// @param socket an IP socket address or a [UnixDomainSocketAddress]; an unresolved hostname is
///   resolved on every connection attempt
/// @param security the transport security implied by the URL scheme
public record PeerAddress(SocketAddress socket, Security security) {
  /// Whether connections to the address use TLS.
  public enum Security {
    /// Plaintext: `http`, or `unix` for a Unix domain socket.
    PLAINTEXT,
    /// TLS: `https`, or `unixs` for a Unix domain socket.
    TLS
  }

  /// Returns a plaintext address.
  public static PeerAddress plaintext(SocketAddress socket) {
    return new PeerAddress(socket, Security.PLAINTEXT);
  }

  /// Parses a peer URL; empty if it is malformed or has an unsupported scheme.
  public static Optional<PeerAddress> parse(String url) {
    int colon = url.indexOf(":/");
    if (colon < 0) {
      return Optional.empty();
    }
    String path = url.substring(colon + 1).replaceFirst("^//", "");
    try {
      return switch (url.substring(0, colon).toLowerCase(Locale.ROOT)) {
        case "http" -> parseInet(url, Security.PLAINTEXT);
        case "https" -> parseInet(url, Security.TLS);
        case "unix" -> parseUnix(path, Security.PLAINTEXT);
        case "unixs" -> parseUnix(path, Security.TLS);
        default -> Optional.empty();
      };
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /// Parses the authority manually because [URI#getHost] returns null for hostnames that resolvers
  /// accept but RFC 2396 does not, such as those with underscores.
  private static Optional<PeerAddress> parseInet(String url, Security security) {
    String authority = URI.create(url).getRawAuthority();
    if (authority == null) {
      return Optional.empty();
    }
    int start = authority.lastIndexOf('@') + 1;
    int colon = authority.lastIndexOf(':');
    if (colon <= start) {
      return Optional.empty();
    }
    String host = authority.substring(start, colon);
    String hostname =
        host.startsWith("[") ? host.substring(1, host.length() - 1).replace("%25", "%") : host;
    int port = Integer.parseInt(authority.substring(colon + 1));
    return Optional.of(
        new PeerAddress(InetSocketAddress.createUnresolved(hostname, port), security));
  }

  private static Optional<PeerAddress> parseUnix(String path, Security security) {
    return Optional.of(new PeerAddress(UnixDomainSocketAddress.of(path), security));
  }

  /// Returns a URL that [#parse] turns into this address, with any hostname unresolved.
  String toUrl() {
    String scheme = socket instanceof InetSocketAddress ? "http" : "unix";
    String location = toString();
    return scheme
        + (security == Security.TLS ? "s://" : "://")
        + (location.startsWith("[") ? location.replace("%", "%25") : location);
  }

  /// Sorts addresses into dial order, TLS addresses first.
  static List<PeerAddress> sortTlsFirst(List<PeerAddress> addresses) {
    return addresses.stream()
        .sorted(Comparator.comparing(PeerAddress::security).reversed())
        .toList();
  }

  /// The hostname to verify the certificate against; `localhost` for a Unix domain socket.
  public String host() {
    return socket instanceof InetSocketAddress inet ? inet.getHostString() : "localhost";
  }

  /// Returns this address once for each IP address of its hostname. Blocks on DNS.
  public List<PeerAddress> resolve() throws UnknownHostException {
    if (socket instanceof InetSocketAddress inet && inet.isUnresolved()) {
      return Stream.of(InetAddress.getAllByName(inet.getHostString()))
          .map(ip -> new PeerAddress(new InetSocketAddress(ip, inet.getPort()), security))
          .toList();
    }
    return List.of(this);
  }

  /// Returns `host:port`, or the path of a Unix domain socket.
  @Override
  public String toString() {
    return socket instanceof InetSocketAddress inet
        ? NetUtil.toSocketAddressString(inet)
        : socket.toString();
  }
}
