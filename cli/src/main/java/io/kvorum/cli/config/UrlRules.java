package io.kvorum.cli.config;

import io.kvorum.server.KvorumServerBuilder;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Translates the flags for listen and advertised URLs. Unlike the builder, and like etcd, they do
/// not derive the advertised URLs from the listen URLs.
final class UrlRules {
  private UrlRules() {}

  /// Applies the flags.
  ///
  /// @param defaultHost the address of this machine's default route. It replaces `localhost` in the
  ///   default advertised peer URL if the member listens on all interfaces
  static void apply(
      Settings settings,
      KvorumServerBuilder builder,
      Optional<String> defaultHost,
      List<Notice> notices)
      throws Refusal {
    if (settings.isGiven("listen-client-urls") && !settings.isGiven("advertise-client-urls")) {
      throw Refusal.invalid(
          "--advertise-client-urls is required when --listen-client-urls is set explicitly");
    }
    URI[] listenPeerUrls = settings.urls("listen-peer-urls");
    URI[] peerUrls = settings.urls("initial-advertise-peer-urls");
    if (!settings.isGiven("initial-advertise-peer-urls")
        && defaultHost.isPresent()
        && Arrays.stream(listenPeerUrls).anyMatch(url -> "0.0.0.0".equals(url.getHost()))) {
      String host = defaultHost.get();
      notices.add(Notice.info("detected default host for advertise", Notice.field("host", host)));
      peerUrls[0] = URI.create(peerUrls[0].toString().replace("localhost", host));
    }
    builder
        .advertiseClientUrls(settings.urls("advertise-client-urls"))
        .initialAdvertisePeerUrls(peerUrls)
        .listenPeerUrls(listenPeerUrls)
        .listenClientUrls(settings.urls("listen-client-urls"))
        .listenClientHttpUrls(settings.urls("listen-client-http-urls"))
        .listenMetricsUrls(settings.urls("listen-metrics-urls"));
  }
}
