package io.kvorum.embedded.runtime;

import io.kvorum.server.KvorumServer;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;

/// The settings that distinguish a member from its peers. They never change.
record MemberSpec(String name, Path dataDirectory, Listener client, Listener peer) {
  /// A URL that the member advertises, and the local address behind it.
  record Listener(URI url, String host, int port) {
    private String listenUrl() throws UnknownHostException {
      InetAddress address = InetAddress.getByName(host);
      String literal =
          address instanceof Inet6Address
              ? "[" + address.getHostAddress() + "]"
              : address.getHostAddress();
      return url.getScheme() + "://" + literal + ":" + port;
    }
  }

  URI clientUrl() {
    return client.url();
  }

  URI peerUrl() {
    return peer.url();
  }

  KvorumServer.Builder newServerBuilder() throws UnknownHostException {
    return KvorumServer.builder()
        .set("name", name)
        .dataDir(dataDirectory)
        .set("advertise-client-urls", clientUrl().toString())
        .set("listen-client-urls", client.listenUrl())
        .set("initial-advertise-peer-urls", peerUrl().toString())
        .set("listen-peer-urls", peer.listenUrl());
  }
}
