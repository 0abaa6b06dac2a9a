package io.kvorum.raft.peer;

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

/// Where a member is reached by the others, for whatever they want of it: a peer URL, taken apart.
///
/// @param socket an address of the network or a [UnixDomainSocketAddress]; a name that is not
///   resolved is looked up for every connection
/// @param traffic what the scheme of the URL says about it
public record PeerAddress(SocketAddress socket, Traffic traffic) {
  /// Whether others on the way can read what is sent.
  public enum Traffic {
    /// `http`, and `unix` for a socket file.
    PLAIN,
    /// `https`, and `unixs` for a socket file: TLS.
    ENCRYPTED
  }

  /// An address without encryption.
  public static PeerAddress plain(SocketAddress socket) {
    return new PeerAddress(socket, Traffic.PLAIN);
  }

  /// The address that a URL names; empty if members cannot be reached by such a URL.
  public static Optional<PeerAddress> parse(String url) {
    int colon = url.indexOf("://");
    if (colon < 0) {
      return Optional.empty();
    }
    try {
      return switch (url.substring(0, colon).toLowerCase(Locale.ROOT)) {
        case "http" -> network(url, Traffic.PLAIN);
        case "https" -> network(url, Traffic.ENCRYPTED);
        case "unix" -> socketFile(url.substring(colon + 3), Traffic.PLAIN);
        case "unixs" -> socketFile(url.substring(colon + 3), Traffic.ENCRYPTED);
        default -> Optional.empty();
      };
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /// Splits the authority by hand: [URI#getHost] is null for names that RFC 2396 does not allow but
  /// resolvers do, such as those with underscores.
  private static Optional<PeerAddress> network(String url, Traffic traffic) {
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
    String bare =
        host.startsWith("[") ? host.substring(1, host.length() - 1).replace("%25", "%") : host;
    int port = Integer.parseInt(authority.substring(colon + 1));
    return Optional.of(new PeerAddress(InetSocketAddress.createUnresolved(bare, port), traffic));
  }

  private static Optional<PeerAddress> socketFile(String path, Traffic traffic) {
    return Optional.of(new PeerAddress(UnixDomainSocketAddress.of(path), traffic));
  }

  /// The same addresses in the order in which they are tried: encrypted ones first.
  static List<PeerAddress> encryptedFirst(List<PeerAddress> addresses) {
    return addresses.stream()
        .sorted(Comparator.comparing(PeerAddress::traffic).reversed())
        .toList();
  }

  /// Whether a member with these addresses may be sent something in plain text.
  static boolean allowPlainText(List<PeerAddress> addresses) {
    return addresses.stream().anyMatch(address -> address.traffic() == Traffic.PLAIN);
  }

  /// The host for which a certificate at this address must be valid. A socket file is always on
  /// this machine.
  public String host() {
    return socket instanceof InetSocketAddress network ? network.getHostString() : "localhost";
  }

  /// The same with the name looked up, which can take as long as a name server likes.
  public PeerAddress resolved() throws UnknownHostException {
    return resolved(0);
  }

  /// The same with the name looked up. If the name has several addresses, `round` selects one of
  /// them.
  PeerAddress resolved(int round) throws UnknownHostException {
    if (socket instanceof InetSocketAddress named && named.isUnresolved()) {
      InetAddress[] found = InetAddress.getAllByName(named.getHostString());
      return new PeerAddress(
          new InetSocketAddress(found[round % found.length], named.getPort()), traffic);
    }
    return this;
  }
}
