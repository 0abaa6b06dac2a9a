package io.kvorum.cli.config;

import io.kvorum.server.KvorumServerBuilder;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/// Parses the listen and advertise URL flags. As in etcd, the advertised URLs are not derived from
/// the listen URLs, although the builder would do so by default.
final class UrlConfigParser {
  private UrlConfigParser() {}

  /// Applies the flags.
  ///
  /// @param defaultHost the address of this machine's default route. It replaces `localhost` in the
  ///   default advertised peer URL if the member listens on all interfaces
  static void apply(
      FlagValues flagValues,
      KvorumServerBuilder builder,
      Optional<String> defaultHost,
      List<Notice> notices)
      throws InvalidFlagException {
    if (flagValues.isSet("listen-client-urls") && !flagValues.isSet("advertise-client-urls")) {
      throw InvalidFlagException.invalid(
          "--advertise-client-urls is required when --listen-client-urls is set explicitly");
    }
    URI[] listenPeerUrls = flagValues.getUris("listen-peer-urls");
    URI[] peerUrls = flagValues.getUris("initial-advertise-peer-urls");
    if (!flagValues.isSet("initial-advertise-peer-urls")
        && defaultHost.isPresent()
        && listenPeerUrls.length > 0
        && "0.0.0.0".equals(listenPeerUrls[0].getHost())) {
      String host = defaultHost.get();
      notices.add(Notice.info("detected default host for advertise", Notice.field("host", host)));
      peerUrls[0] = URI.create("http://" + host + ":" + listenPeerUrls[0].getPort());
    }
    builder
        .advertiseClientUrls(flagValues.getUris("advertise-client-urls"))
        .initialAdvertisePeerUrls(peerUrls)
        .listenPeerUrls(listenPeerUrls)
        .listenClientUrls(flagValues.getUris("listen-client-urls"))
        .listenClientHttpUrls(flagValues.getUris("listen-client-http-urls"))
        .listenMetricsUrls(flagValues.getUris("listen-metrics-urls"));
  }
}
