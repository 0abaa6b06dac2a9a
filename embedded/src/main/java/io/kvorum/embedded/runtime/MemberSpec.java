package io.kvorum.embedded.runtime;

import io.kvorum.admin.AdminFeature;
import io.kvorum.adoption.AdoptionFeature;
import io.kvorum.archive.ArchiveFeature;
import io.kvorum.archive.ArchiveProvider;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.feature.Feature;
import io.kvorum.standby.StandbyFeature;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;

/// The settings that distinguish a member from its peers. They never change.
record MemberSpec(String name, Path dataDirectory, Listener client, Listener peer) {
  /// The features of an embedded server.
  static final List<Feature> FEATURES =
      List.of(
          new AdoptionFeature(),
          new StandbyFeature(),
          new ArchiveFeature(ArchiveProvider.BUILT_IN),
          new AdminFeature());

  /// A URL that the member advertises, and the local address behind it.
  record Listener(URI url, String host, int port) {
    String listenUrl() throws UnknownHostException {
      InetAddress address = InetAddress.getByName(host);
      String literal =
          address instanceof Inet6Address
              ? "[" + address.getHostAddress().replaceFirst("%.*", "") + "]" // without its zone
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
        .features(FEATURES)
        .set("name", name)
        .dataDir(dataDirectory)
        .set("advertise-client-urls", clientUrl().toString())
        .set("listen-client-urls", client.listenUrl())
        .set("initial-advertise-peer-urls", peerUrl().toString())
        .set("listen-peer-urls", peer.listenUrl());
  }
}
