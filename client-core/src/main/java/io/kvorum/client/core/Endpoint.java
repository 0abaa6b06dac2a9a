package io.kvorum.client.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.core.tls.ClientTls;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The address of one server, in the syntax used by etcd's client:
///
/// - `host:port`. An empty host means `localhost`.
/// - `http://host:port` or `https://host:port`. User info, path and query are ignored.
/// - `unix:path` or `unix://path`, or `unixs` for TLS. The server's certificate must be valid for
///   the socket's file name, without any `:port` suffix.
///
/// This class does not use `java.net.URI`, which rejects host names with underscores.
public final class Endpoint {
  private static final int DEFAULT_PORT = 2379;
  private static final int MAX_PORT = 65_535;
  private static final Pattern SOCKET = Pattern.compile("unix(s?):(?://)?+(.*)");
  private static final Pattern URL = Pattern.compile("(?i)http(s?)://(?:[^/?#]*@)?([^/?#]*).*");
  private static final Pattern HOST_AND_PORT =
      Pattern.compile("(\\[[0-9a-fA-F:.]+(?:%[^\\]]+)?]|[^:/\\[\\]]*):(\\d{1,5})/?");
  private static final Pattern WITHOUT_PORT =
      Pattern.compile(
          "(?i)^((?:https?://)?+(?!\\d{1,5}(?:/|$))(?:\\[[^\\]]+]|[^:/\\[\\]]+))(/.*|)$");

  private final SocketAddress address; // never resolved
  private final boolean usesTls;
  private final Optional<InetAddress> pinned; // the only address of the host to connect to

  private Endpoint(SocketAddress address, boolean usesTls) {
    this(address, usesTls, Optional.empty());
  }

  private Endpoint(SocketAddress address, boolean usesTls, Optional<InetAddress> pinned) {
    this.address = address;
    this.usesTls = usesTls;
    this.pinned = pinned;
  }

  /// Parses an endpoint.
  ///
  /// @param defaultsToTls whether to use TLS if the scheme is missing or `unix`
  /// @throws IllegalArgumentException if `value` is malformed
  public static Endpoint parse(String value, boolean defaultsToTls) {
    Matcher socket = SOCKET.matcher(value);
    if (socket.matches() && !socket.group(2).isEmpty()) {
      return new Endpoint(
          UnixDomainSocketAddress.of(socket.group(2)), defaultsToTls || !socket.group(1).isEmpty());
    }
    Matcher url = URL.matcher(value);
    boolean isUrl = url.matches();
    Matcher parts = HOST_AND_PORT.matcher(isUrl ? url.group(2).replace("%25", "%") : value);
    if (!parts.matches() || Integer.parseInt(parts.group(2)) > MAX_PORT) {
      throw new IllegalArgumentException("expected host:port, got " + value);
    }
    String host = parts.group(1).isEmpty() ? "localhost" : parts.group(1);
    return new Endpoint(
        InetSocketAddress.createUnresolved(host, Integer.parseInt(parts.group(2))),
        isUrl ? !url.group(1).isEmpty() : defaultsToTls);
  }

  /// Splits a comma-separated list of endpoints, and adds the default client port to those that
  /// have none. An entry such as `2379` lacks its host instead, and is left for [#parse] to reject.
  public static List<String> splitList(String endpoints) {
    return Stream.of(endpoints.split(",", -1))
        .map(value -> WITHOUT_PORT.matcher(value.strip()).replaceFirst("$1:" + DEFAULT_PORT + "$2"))
        .toList();
  }

  /// Whether [#parse] accepts `value`.
  public static boolean isValid(String value) {
    try {
      parse(value, false);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /// Rewrites an endpoint whose scheme is missing or `unix` so that it uses TLS.
  public static String withTlsScheme(String value) {
    if (value.startsWith("unix:")) {
      return "unixs:" + value.substring("unix:".length());
    }
    return value.contains("://") || value.startsWith("unixs:") ? value : "https://" + value;
  }

  /// Whether this is a Unix domain socket.
  public boolean isDomainSocket() {
    return !(address instanceof InetSocketAddress);
  }

  boolean usesTls() {
    return usesTls;
  }

  /// Returns an endpoint for each of the host's addresses, or just this one unless it has several
  /// in the same family. They keep the host name for TLS. Blocks for the lookup.
  List<Endpoint> perAddress() throws UnknownHostException {
    if (!(address instanceof InetSocketAddress host)) {
      return List.of(this);
    }
    List<InetAddress> addresses =
        Stream.of(InetAddress.getAllByName(host.getHostString())).distinct().toList();
    long families = addresses.stream().map(InetAddress::getClass).distinct().count();
    return addresses.size() == families
        ? List.of(this)
        : addresses.stream().map(ip -> new Endpoint(address, usesTls, Optional.of(ip))).toList();
  }

  /// Creates a channel without TLS, for a gRPC service other than the etcd API. The caller must
  /// shut it down.
  public ManagedChannel newPlaintextChannel() {
    return channelBuilder().usePlaintext().build();
  }

  /// Returns a builder that uses `tls` if this endpoint's scheme asks for it.
  NettyChannelBuilder channelBuilder(ClientTls tls) {
    NettyChannelBuilder channel = channelBuilder();
    if (usesTls) {
      tls.secure(channel);
    } else {
      channel.usePlaintext();
    }
    return channel;
  }

  @SuppressWarnings("deprecation") // the alternative is to register the resolver for the whole JVM
  NettyChannelBuilder channelBuilder() {
    if (address instanceof InetSocketAddress inetAddress) {
      // An IPv6 zone is only meaningful on the local host.
      String authority = hostAndPort(inetAddress).replaceFirst("%.*]", "]");
      return NettyChannelBuilder.forTarget("dns:///" + URLEncoder.encode(authority, UTF_8))
          .nameResolverFactory(EndpointResolver.factory(authority, inetAddress, pinned));
    }
    return DomainSockets.channelBuilder((UnixDomainSocketAddress) address);
  }

  private static String hostAndPort(InetSocketAddress inetAddress) {
    return inetAddress.getHostString() + ":" + inetAddress.getPort();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Endpoint that
        && address.equals(that.address)
        && usesTls == that.usesTls
        && pinned.equals(that.pinned);
  }

  @Override
  public int hashCode() {
    return Objects.hash(address, usesTls, pinned);
  }

  /// Returns the endpoint as a URL with only a scheme and an address, followed by any pinned one.
  @Override
  public String toString() {
    return address instanceof InetSocketAddress inetAddress
        ? (usesTls ? "https://" : "http://")
            + hostAndPort(inetAddress)
            + pinned.map(ip -> " (" + ip.getHostAddress() + ")").orElse("")
        : (usesTls ? "unixs://" : "unix://") + address;
  }
}
