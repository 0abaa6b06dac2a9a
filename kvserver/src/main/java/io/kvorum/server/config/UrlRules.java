package io.kvorum.server.config;

import io.kvorum.replica.membership.ListenUrl;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Checks the URLs of the settings. URLs to listen on must have an IP address or `localhost`. The
/// URLs that the member tells others also determine its initial cluster.
final class UrlRules {
  private static final Pattern IP =
      Pattern.compile("localhost|[0-9]{1,3}(\\.[0-9]{1,3}){3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*(%.+)?");

  private static final String LOCALHOST = "localhost";
  private static final String ANY_HOST = "0.0.0.0";

  private final Settings settings;
  private final List<Notice> notices;
  private final Optional<String> defaultHost;

  /// @param defaultHost the address of this machine's default route. It replaces `localhost` if the
  ///   member listens on all interfaces and no URL to advertise is given
  UrlRules(Settings settings, List<Notice> notices, Optional<String> defaultHost) {
    this.settings = settings;
    this.notices = notices;
    this.defaultHost = defaultHost;
  }

  MemberConfig.Advertised read() throws Refusal {
    if (settings.isGiven("listen-client-urls") && !settings.isGiven("advertise-client-urls")) {
      throw Refusal.invalid(
          "--advertise-client-urls is required when --listen-client-urls is set explicitly");
    }
    if (settings.urls("advertise-client-urls").isEmpty()) {
      throw Refusal.invalid("--advertise-client-urls must not be empty");
    }
    return new MemberConfig.Advertised(peerUrls(), settings.urls("advertise-client-urls"));
  }

  private List<ListenUrl> peerUrls() throws Refusal {
    List<ListenUrl> urls = settings.urls("initial-advertise-peer-urls");
    if (urls.isEmpty()) {
      throw Refusal.invalid("--initial-advertise-peer-urls must not be empty");
    }
    boolean everywhere =
        settings.urls("listen-peer-urls").stream().anyMatch(url -> url.host().equals(ANY_HOST));
    if (settings.isGiven("initial-advertise-peer-urls") || !everywhere || defaultHost.isEmpty()) {
      return urls;
    }
    String host = defaultHost.get();
    notices.add(Notice.info("detected default host for advertise", Notice.field("host", host)));
    return urls.stream().map(url -> withHost(url, host)).toList();
  }

  private static ListenUrl withHost(ListenUrl url, String host) {
    String text = url.text().replace(LOCALHOST, host);
    return new ListenUrl(url.scheme(), host, url.port(), text);
  }

  /// Returns the cluster as the settings describe it. If the member has to discover its cluster,
  /// members are still missing.
  InitialCluster initialCluster(String name, MemberConfig.Discovery discovery) throws Refusal {
    NavigableMap<String, List<ListenUrl>> members = new TreeMap<>();
    String token = settings.text("initial-cluster-token");
    switch (discovery) {
      case MemberConfig.Discovery.None none -> {
        if (settings.text("initial-cluster").isEmpty()) {
          members.put(name, peerUrls());
        } else {
          members.putAll(InitialCluster.parse(settings.text("initial-cluster")));
        }
      }
      case MemberConfig.Discovery.Dns dns -> {}
      case MemberConfig.Discovery.Join join -> {}
      case MemberConfig.Discovery.Registry registry -> {
        members.put(name, peerUrls());
        token = registry.token();
      }
    }
    InitialCluster.State state =
        settings.text("initial-cluster-state").equals("existing")
            ? InitialCluster.State.EXISTING
            : InitialCluster.State.NEW;
    return new InitialCluster(members, state, token);
  }

  static List<ListenUrl> bindable(Settings settings, String flag) throws Refusal {
    List<ListenUrl> urls = settings.urls(flag);
    for (ListenUrl url : urls) {
      if (!url.scheme().isSocketFile() && !IP.matcher(url.host()).matches()) {
        throw Refusal.invalid(
            "expected IP in URL for binding (" + url + "), please set --" + flag + " to an IP");
      }
    }
    if (urls.isEmpty() && (flag.equals("listen-client-urls") || flag.equals("listen-peer-urls"))) {
      throw Refusal.invalid("--" + flag + " must not be empty");
    }
    return urls;
  }

  /// The URLs that serve only HTTP. None of them may be a client URL as well.
  static List<ListenUrl> httpUrls(Settings settings) throws Refusal {
    List<ListenUrl> urls = bindable(settings, "listen-client-http-urls");
    List<ListenUrl> clientUrls = settings.urls("listen-client-urls");
    for (ListenUrl url : urls) {
      if (clientUrls.contains(url)) {
        throw Refusal.invalid(
            "same URL in --listen-client-urls and --listen-client-http-urls: " + url);
      }
    }
    return urls;
  }
}
