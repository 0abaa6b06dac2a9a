package io.kvorum.embedded.runtime;

import io.kvorum.server.KvorumServer;
import io.kvorum.server.KvorumServerBuilder;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;

/// The settings that distinguish a member from its peers. They never change.
record MemberSpec(String name, Path dataDirectory, URI clientUrl, URI peerUrl) {
  /// Returns a builder for a server that advertises the URLs and listens on their addresses.
  KvorumServerBuilder newServerBuilder() throws UnknownHostException {
    return KvorumServer.builder()
        .name(name)
        .dataDir(dataDirectory)
        .advertiseClientUrls(clientUrl)
        .listenClientUrls(resolve(clientUrl))
        .initialAdvertisePeerUrls(peerUrl)
        .listenPeerUrls(resolve(peerUrl));
  }

  private static URI resolve(URI url) throws UnknownHostException {
    InetAddress address = InetAddress.getByName(url.getHost());
    String host =
        address instanceof Inet6Address
            ? "[" + address.getHostAddress() + "]"
            : address.getHostAddress();
    return URI.create(url.getScheme() + "://" + host + ":" + url.getPort());
  }
}
