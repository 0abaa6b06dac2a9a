package io.kvorum.embedded.runtime;

import io.kvorum.server.KvorumServer;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;

/// The settings that distinguish a member from its peers. They never change.
record MemberSpec(String name, Path dataDirectory, URI clientUrl, URI peerUrl) {
  /// Returns a builder for a server that advertises the URLs and listens on their addresses.
  KvorumServer.Builder newServerBuilder() throws UnknownHostException {
    return KvorumServer.builder()
        .set("name", name)
        .dataDir(dataDirectory)
        .set("advertise-client-urls", clientUrl.toString())
        .set("listen-client-urls", resolve(clientUrl))
        .set("initial-advertise-peer-urls", peerUrl.toString())
        .set("listen-peer-urls", resolve(peerUrl));
  }

  private static String resolve(URI url) throws UnknownHostException {
    InetAddress address = InetAddress.getByName(url.getHost());
    String host =
        address instanceof Inet6Address
            ? "[" + address.getHostAddress() + "]"
            : address.getHostAddress();
    return url.getScheme() + "://" + host + ":" + url.getPort();
  }
}
