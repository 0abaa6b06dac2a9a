package io.kvorum.embedded.runtime;

import static io.kvorum.embedded.runtime.MemberSettings.checkArgument;
import static io.kvorum.embedded.runtime.MemberSettings.checkName;
import static io.kvorum.embedded.runtime.MemberSettings.checkScheme;
import static io.kvorum.embedded.runtime.MemberSettings.checkState;
import static io.kvorum.embedded.runtime.MemberSettings.checkUrl;
import static java.util.stream.Collectors.joining;

import io.kvorum.embedded.DurableMember;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.GoDuration;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The runtime's entry point for a durable member.
public final class DurableMemberBuilder implements DurableMember.Builder {
  private static final int BCRYPT_COST = 10;

  private final MemberSettings settings = new MemberSettings();
  private Optional<Path> dataDirectory = Optional.empty();
  private Optional<URI> peerUrl = Optional.empty();
  private Optional<InetSocketAddress> clientListenAddress = Optional.empty();
  private Optional<InetSocketAddress> peerListenAddress = Optional.empty();
  private Map<String, URI> initialMembers = Map.of();
  private List<URI> joinEndpoints = List.of();
  private Map<String, Path> tlsFiles = Map.of();
  private Duration historyRetention = Duration.ofHours(1);
  private boolean allowsInsecure;

  /// Called reflectively, across the class loader boundary.
  public DurableMemberBuilder() {}

  @Override
  public DurableMember.Builder dataDirectory(Path directory) {
    dataDirectory = Optional.of(directory);
    return this;
  }

  @Override
  public DurableMember.Builder peerUrl(URI url) {
    checkUrl(url);
    peerUrl = Optional.of(url);
    return this;
  }

  @Override
  public DurableMember.Builder clientListenAddress(InetSocketAddress address) {
    checkListenAddress(address);
    clientListenAddress = Optional.of(address);
    return this;
  }

  @Override
  public DurableMember.Builder peerListenAddress(InetSocketAddress address) {
    checkListenAddress(address);
    peerListenAddress = Optional.of(address);
    return this;
  }

  private static void checkListenAddress(InetSocketAddress address) {
    checkArgument(address.getPort() != 0, "a listen address needs a fixed port: " + address);
  }

  @Override
  public DurableMember.Builder initialMembers(Map<String, URI> peerUrls) {
    checkArgument(!peerUrls.isEmpty(), "initialMembers() requires at least one member");
    peerUrls.forEach((member, url) -> {
      checkName(member);
      checkUrl(url);
      checkArgument(url.getPort() != 0, "an initial member needs a fixed port: " + url);
    });
    initialMembers = new TreeMap<>(peerUrls);
    return this;
  }

  @Override
  public DurableMember.Builder join(URI... endpoints) {
    checkArgument(endpoints.length > 0, "join() requires at least one endpoint");
    Stream.of(endpoints).forEach(MemberSettings::checkUrl);
    joinEndpoints = List.of(endpoints);
    return this;
  }

  @Override
  public DurableMember.Builder tls(Path certificate, Path privateKey, Path trustedCas) {
    tlsFiles =
        Map.of("cert-file", certificate, "key-file", privateKey, "trusted-ca-file", trustedCas);
    return this;
  }

  @Override
  public DurableMember.Builder historyRetention(Duration retention) {
    checkArgument(retention.isPositive(), "the history retention must be positive: " + retention);
    historyRetention = retention;
    return this;
  }

  @Override
  public DurableMember.Builder name(String name) {
    settings.setName(name);
    return this;
  }

  @Override
  public DurableMember.Builder clientUrl(URI url) {
    settings.setClientUrl(url);
    return this;
  }

  @Override
  public DurableMember.Builder rootPassword(String password) {
    settings.setRootPassword(password);
    return this;
  }

  @Override
  public DurableMember.Builder allowInsecure() {
    allowsInsecure = true;
    return this;
  }

  @Override
  public DurableMember.Builder set(String name, String value) {
    settings.setFlag(name, value);
    return this;
  }

  @Override
  public DurableMember.Builder onFailure(Consumer<Throwable> listener) {
    settings.setFailureListener(listener);
    return this;
  }

  @Override
  public DurableMember start() {
    checkState(dataDirectory.isPresent(), "a durable member requires dataDirectory()");
    checkBootstrap();
    checkUrls();
    return ClusterLauncher.launch(settings, this::assemble);
  }

  private DurableMember assemble(ClusterLauncher launcher) throws IOException {
    MemberSpec spec =
        new MemberSpec(
            settings.name,
            dataDirectory.orElseThrow(),
            launcher.reserve(settings.clientUrl(scheme()), clientListenAddress),
            launcher.reserve(effectivePeerUrl(), peerListenAddress));
    if (!allowsInsecure) {
      checkSecured("listen-client-urls", spec.client().listenUrl());
      checkSecured("listen-client-http-urls", "");
      checkSecured("listen-peer-urls", spec.peer().listenUrl());
    }
    MemberSupervisor member = launcher.newMember(spec, flags(), Optional.empty());
    boolean isJoining = !joinEndpoints.isEmpty() || settings.flags.containsKey("join");
    var rootPasswordHash = launcher.hashRootPassword(BCRYPT_COST).filter(hash -> !isJoining);

    ClusterAdmin admin = launcher.start(List.of(member));
    if (isJoining || !initialMembers.isEmpty()) {
      admin.awaitPromotion(member);
    }
    rootPasswordHash.ifPresent(admin::enableAuth);
    return new RunningDurableMember(admin, member, launcher.resources());
  }

  /// Returns the server flags that the settings imply, apart from those of the [MemberSpec].
  Map<String, String> flags() {
    Map<String, String> flags = new TreeMap<>();
    tlsFiles.forEach((flag, file) -> {
      flags.put(flag, file.toString());
      flags.put("peer-" + flag, file.toString());
    });
    if (!joinEndpoints.isEmpty()) {
      flags.put("join", joinEndpoints.stream().map(URI::toString).collect(joining(",")));
    }
    if (!initialMembers.isEmpty()) {
      flags.put(
          "initial-cluster",
          initialMembers.entrySet().stream()
              .map(member -> member.getKey() + "=" + member.getValue())
              .collect(joining(",")));
      flags.put("auto-replace", "true");
    }
    if (!settings.flags.containsKey("join-auth-jwt-token")) { // also for auto-replace
      settings.rootPassword.ifPresent(
          password -> flags.put("join-user", AuthState.ROOT + ":" + password));
    }
    if (!"revision".equals(settings.flags.get("auto-compaction-mode"))) {
      flags.put("auto-compaction-retention", GoDuration.format(historyRetention));
    }
    return flags;
  }

  private String scheme() {
    return tlsFiles.isEmpty() ? "http" : "https";
  }

  private URI effectivePeerUrl() {
    return initialMembers.getOrDefault(
        settings.name, peerUrl.orElse(URI.create(scheme() + "://localhost:2380")));
  }

  private void checkUrls() {
    URI client = settings.clientUrl(scheme());
    URI peer = effectivePeerUrl();
    checkScheme(client, scheme());
    checkScheme(peer, scheme());
    initialMembers.values().forEach(url -> checkScheme(url, scheme()));
    checkState(
        client.getPort() == 0 || !client.equals(peer), "clientUrl() and peerUrl() must differ");
    checkState(
        clientListenAddress.isEmpty() || client.getPort() != 0,
        "clientListenAddress() requires a clientUrl() with a fixed port");
    checkState(
        peerListenAddress.isEmpty() || peer.getPort() != 0,
        "peerListenAddress() requires a peerUrl() with a fixed port");
  }

  /// @param impliedUrls the flag's value, unless the application has set it
  private void checkSecured(String flag, String impliedUrls) throws IOException {
    try {
      for (ListenUrl url : ListenUrl.parseList(settings.flags.getOrDefault(flag, impliedUrls))) {
        checkState(
            (url.scheme().usesTls() && !tlsFiles.isEmpty() && settings.rootPassword.isPresent())
                || url.scheme().isUnixSocket()
                || (!url.host().isEmpty() && InetAddress.getByName(url.host()).isLoopbackAddress()),
            "listening on " + url + " requires tls() and rootPassword(), or else allowInsecure()");
      }
    } catch (ListenUrl.InvalidUrlException e) {
      throw new IOException(e);
    }
  }

  /// A member that can have peers must know them, or it would form a second cluster after losing
  /// its data.
  private void checkBootstrap() {
    if (initialMembers.isEmpty()) {
      checkState(
          (peerUrl.filter(url -> url.getPort() != 0).isEmpty() && peerListenAddress.isEmpty())
              || !joinEndpoints.isEmpty()
              || Stream.of("join", "initial-cluster", "discovery-srv", "discovery-endpoints")
                  .anyMatch(settings.flags::containsKey),
          "a fixed peer address requires initialMembers() or join()");
      return;
    }
    URI listed = initialMembers.get(settings.name);
    checkState(joinEndpoints.isEmpty(), "initialMembers() conflicts with join()");
    checkState(listed != null, "initialMembers() must include " + settings.name);
    checkState(
        peerUrl.stream().allMatch(url -> url.equals(listed)),
        "peerUrl() conflicts with initialMembers()");
  }
}
