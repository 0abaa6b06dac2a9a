package io.kvorum.embedded.runtime;

import static io.kvorum.embedded.runtime.MemberSettings.checkArgument;
import static io.kvorum.embedded.runtime.MemberSettings.checkScheme;
import static io.kvorum.embedded.runtime.MemberSettings.checkState;

import com.google.protobuf.ByteString;
import io.kvorum.common.FileOperations;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.runtime.fault.FaultInjector;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The runtime's entry point for a temporary cluster.
public final class TemporaryClusterBuilder implements TestCluster.Builder {
  private static final int MAX_MEMBERS = 7;
  static final int BCRYPT_COST = 4;

  /// The first election, an election after a crash, and a leader's shutdown each take a few
  /// heartbeats. The election timeout keeps its default, so a slow machine does not cause
  /// elections.
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(20);

  /// The default budgets assume that the member has the machine to itself.
  private static final long BUDGET_BYTES = 32L << 20;

  private final MemberSettings settings = new MemberSettings();
  private int size = 1;
  private boolean hasTls;
  private boolean requiresCertificates;

  /// Called reflectively, across the class loader boundary.
  public TemporaryClusterBuilder() {}

  @Override
  public TestCluster.Builder members(int count) {
    checkArgument(
        count >= 1 && count <= MAX_MEMBERS,
        "a cluster must have from 1 to " + MAX_MEMBERS + " members, not " + count);
    size = count;
    return this;
  }

  @Override
  public TestCluster.Builder tls() {
    hasTls = true;
    return this;
  }

  @Override
  public TestCluster.Builder clientCertificates() {
    requiresCertificates = true;
    return tls();
  }

  @Override
  public TestCluster.Builder name(String name) {
    settings.setName(name);
    return this;
  }

  @Override
  public TestCluster.Builder clientUrl(URI url) {
    settings.setClientUrl(url);
    return this;
  }

  @Override
  public TestCluster.Builder rootPassword(String password) {
    settings.setRootPassword(password);
    return this;
  }

  @Override
  public TestCluster.Builder set(String name, String value) {
    settings.setFlag(name, value);
    return this;
  }

  @Override
  public TestCluster.Builder onFailure(Consumer<Throwable> listener) {
    settings.setFailureListener(listener);
    return this;
  }

  @Override
  public TestCluster start() {
    checkState(size == 1 || settings.clientUrl.isEmpty(), "clientUrl() requires a single member");
    String scheme = hasTls ? "https" : "http";
    URI clientUrl = settings.clientUrl(scheme);
    checkScheme(clientUrl, scheme);
    return ClusterLauncher.launch(settings, launcher -> assemble(launcher, clientUrl));
  }

  private TestCluster assemble(ClusterLauncher launcher, URI clientUrl) throws IOException {
    Path directory = Files.createTempDirectory("kvorum-");
    launcher.resources().add(() -> FileOperations.deleteTree(directory));
    List<MemberSpec> specs = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      specs.add(
          new MemberSpec(
              size == 1 ? settings.name : settings.name + "-" + i,
              directory.resolve("member-" + i),
              launcher.reserve(clientUrl, Optional.empty()),
              launcher.reserve(URI.create("http://127.0.0.1:0"), Optional.empty())));
    }
    Optional<TemporaryCa> ca =
        hasTls
            ? Optional.of(new TemporaryCa(directory, specs.getFirst().clientUrl()))
            : Optional.empty();
    Map<String, String> flags = flags(specs, ca);
    Optional<ByteString> rootPasswordHash = launcher.hashRootPassword(BCRYPT_COST);
    FaultInjector faults = new FaultInjector();

    ClusterAdmin admin =
        launcher.start(
            specs.stream()
                .map(spec -> launcher.newMember(spec, flags, Optional.of(faults.newMember())))
                .toList());
    rootPasswordHash.ifPresent(admin::enableAuth);
    TemporaryCluster temporary = new TemporaryCluster(admin, directory, faults, rootPasswordHash);
    return new EmbeddedCluster(admin, temporary, ca, launcher.resources());
  }

  private Map<String, String> flags(List<MemberSpec> specs, Optional<TemporaryCa> ca) {
    Map<String, String> flags = new TreeMap<>();
    flags.put(
        "initial-cluster",
        specs.stream()
            .map(spec -> spec.name() + "=" + spec.peerUrl())
            .collect(Collectors.joining(",")));
    flags.put("unsafe-no-fsync", "true");
    flags.put("heartbeat-interval", String.valueOf(HEARTBEAT_INTERVAL.toMillis()));
    flags.put("bcrypt-cost", String.valueOf(BCRYPT_COST));
    for (String budget : List.of("storage", "read", "network")) {
      flags.put("kvorum-" + budget + "-memory-bytes", String.valueOf(BUDGET_BYTES));
    }
    ca.ifPresent(issuer -> {
      flags.put("cert-file", issuer.memberCertificate().certificate().toString());
      flags.put("key-file", issuer.memberCertificate().privateKey().toString());
      if (requiresCertificates) {
        flags.put("trusted-ca-file", issuer.certificate().toString());
        flags.put("client-cert-auth", "true");
      }
    });
    return flags;
  }
}
