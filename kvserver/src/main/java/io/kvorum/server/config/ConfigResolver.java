package io.kvorum.server.config;

import static io.kvorum.server.config.AuthSettings.AUTH_TOKEN;
import static io.kvorum.server.config.AuthSettings.AUTH_TOKEN_TTL;
import static io.kvorum.server.config.AuthSettings.BCRYPT_COST;
import static io.kvorum.server.config.ClusteringSettings.AUTO_COMPACTION_MODE;
import static io.kvorum.server.config.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.kvorum.server.config.ConfigException.check;
import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.GeneralSettings.HEARTBEAT_INTERVAL;
import static io.kvorum.server.config.GeneralSettings.LISTEN_CLIENT_HTTP_URLS;
import static io.kvorum.server.config.GeneralSettings.LISTEN_CLIENT_URLS;
import static io.kvorum.server.config.GeneralSettings.LISTEN_PEER_URLS;
import static io.kvorum.server.config.GeneralSettings.MAX_REQUEST_BYTES;
import static io.kvorum.server.config.GeneralSettings.QUOTA_BACKEND_BYTES;
import static io.kvorum.server.config.ObservabilitySettings.DISTRIBUTED_TRACING_ADDRESS;
import static io.kvorum.server.config.ObservabilitySettings.DISTRIBUTED_TRACING_SAMPLING_RATE;
import static io.kvorum.server.config.ObservabilitySettings.ENABLE_DISTRIBUTED_TRACING;
import static io.kvorum.server.config.ObservabilitySettings.LISTEN_METRICS_URLS;

import io.kvorum.client.core.Endpoint;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig.Identity;
import io.kvorum.server.config.MemberConfig.Listeners;
import io.kvorum.server.config.Setting.Policy;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Turns [SettingValues] into a [MemberConfig]. It derives the values that depend on several
/// settings, rejects conflicts, and logs warnings, using etcd's messages where they exist.
record ConfigResolver(SettingValues settings) {
  private static final Logger log = LoggerFactory.getLogger(ConfigResolver.class);

  private static final long RECOMMENDED_MAX_REQUEST_BYTES = 10L << 20;

  private static final long MAX_ELECTION_TIMEOUT_MILLIS = 50_000;
  private static final int MILLION = 1_000_000;

  MemberConfig resolve(UnaryOperator<ListenUrl> assignPort) {
    settings.checkPolicies();
    Map<String, Object> values = new TreeMap<>();
    for (Setting<?> setting : settings.table().all()) {
      if (setting.policy() instanceof Policy.Supported && !setting.isSecret()) {
        values.put(setting.name(), settings.get(setting));
      }
    }
    values.put(BCRYPT_COST.name(), bcryptCost());
    checkTimeouts();
    checkTracing();
    Path dataDir = GeneralSettings.dataDirectory(settings);
    Listeners listeners = listeners(assignPort);
    MemberConfig.TlsSettings tls = new TlsResolver(settings).resolve(listeners, dataDir);
    Identity identity = new IdentityResolver(settings).resolve(dataDir, listeners, tls.clients());
    TokenKind tokens = TokenKind.parse(settings.get(AUTH_TOKEN), settings.get(AUTH_TOKEN_TTL), log);
    AutoCompaction compaction =
        AutoCompaction.parse(
            settings.get(AUTO_COMPACTION_MODE), settings.get(AUTO_COMPACTION_RETENTION), log);
    @SuppressWarnings("HashCollisions") // the keys are the names of settings
    var config = new MemberConfig(Map.copyOf(values), identity, listeners, tls, tokens, compaction);
    warnAboutSizes(config);
    return config;
  }

  private Listeners listeners(UnaryOperator<ListenUrl> assignPort) {
    Listeners listeners =
        new Listeners(
            settings.get(LISTEN_PEER_URLS).stream().map(assignPort).toList(),
            settings.get(LISTEN_CLIENT_URLS).stream().map(assignPort).toList(),
            settings.get(LISTEN_CLIENT_HTTP_URLS).stream().map(assignPort).toList(),
            settings.get(LISTEN_METRICS_URLS).stream().map(assignPort).toList());
    for (ListenUrl url : listeners.httpUrls()) {
      check(
          !listeners.clientUrls().contains(url),
          "same URL in --listen-client-urls and --listen-client-http-urls: %s",
          url);
    }
    return listeners;
  }

  private void checkTimeouts() {
    long heartbeatMillis = settings.get(HEARTBEAT_INTERVAL).toMillis();
    long electionMillis = settings.get(ELECTION_TIMEOUT).toMillis();
    check(
        electionMillis <= MAX_ELECTION_TIMEOUT_MILLIS,
        "--election-timeout[%dms] is too long, and should be set less than %dms",
        electionMillis,
        MAX_ELECTION_TIMEOUT_MILLIS);
    check(
        heartbeatMillis <= electionMillis / 5,
        "--election-timeout[%dms] should be at least as 5 times as --heartbeat-interval[%dms]",
        electionMillis,
        heartbeatMillis);
  }

  private void checkTracing() {
    if (settings.get(ENABLE_DISTRIBUTED_TRACING)) {
      long rate = settings.get(DISTRIBUTED_TRACING_SAMPLING_RATE);
      check(
          rate >= 0 && rate <= MILLION,
          "distributed tracing configurition is not valid: (tracing sampling rate must be %s)",
          rate < 0 ? "positive" : "less than " + MILLION);
      String address = settings.get(DISTRIBUTED_TRACING_ADDRESS);
      check(
          !address.contains("/") && Endpoint.isValid("http://" + address),
          "--distributed-tracing-address: expected host:port, got %s",
          address);
    }
  }

  private int bcryptCost() {
    int cost = settings.get(BCRYPT_COST);
    if (cost >= 4 && cost <= 31) {
      return cost;
    }
    log.atWarn()
        .addKeyValue("given-cost", cost)
        .addKeyValue("default-cost", BCRYPT_COST.defaultValue())
        .log("use default bcrypt cost instead of the invalid given cost");
    return Integer.parseInt(BCRYPT_COST.defaultValue());
  }

  private void warnAboutSizes(MemberConfig config) {
    long quotaBytes = config.get(QUOTA_BACKEND_BYTES);
    if (quotaBytes < 0) {
      log.atInfo().addKeyValue("quota-size-bytes", quotaBytes).log("disabled backend quota");
    }
    if (!HeapLimits.forCurrentJvm().isSupported()) {
      log.warn("the heap is smaller than 128 MiB, so concurrent large requests can exhaust it");
    }
    int requestBytes = config.get(MAX_REQUEST_BYTES);
    if (config.requestSizes().requestBytes() < requestBytes) {
      log.atWarn()
          .addKeyValue("max-request-bytes", requestBytes)
          .addKeyValue("effective-request-bytes", config.requestSizes().requestBytes())
          .log(
              "lowered the request limit to an eighth of the heap, or at most 512 MiB; to accept"
                  + " larger requests, raise -Xmx (in KVORUM_JAVA_OPTS for the kvorum program)");
    }
    if (requestBytes > RECOMMENDED_MAX_REQUEST_BYTES) {
      log.atWarn()
          .addKeyValue("max-request-bytes", requestBytes)
          .addKeyValue("recommended-request-bytes", RECOMMENDED_MAX_REQUEST_BYTES)
          .log("exceeded recommended request limit");
    }
    long maxDirectBytes = MemoryDefaults.detect().maxDirectBytes();
    if (MemberConfig.directMemoryBytes(settings) > maxDirectBytes) {
      log.atWarn()
          .addKeyValue("required-bytes", MemberConfig.directMemoryBytes(settings))
          .addKeyValue("limit-bytes", maxDirectBytes)
          .log(
              "memory budgets exceed the JVM's direct memory limit; raise -XX:MaxDirectMemorySize");
    }
  }
}
