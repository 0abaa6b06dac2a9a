package io.kvorum.server.member.config;

import static io.kvorum.server.member.config.ConfigException.check;
import static io.kvorum.server.member.config.Settings.AUTH_TOKEN;
import static io.kvorum.server.member.config.Settings.AUTH_TOKEN_TTL;
import static io.kvorum.server.member.config.Settings.AUTO_COMPACTION_MODE;
import static io.kvorum.server.member.config.Settings.AUTO_COMPACTION_RETENTION;
import static io.kvorum.server.member.config.Settings.BCRYPT_COST;
import static io.kvorum.server.member.config.Settings.DATA_DIR;
import static io.kvorum.server.member.config.Settings.DISTRIBUTED_TRACING_ADDRESS;
import static io.kvorum.server.member.config.Settings.DISTRIBUTED_TRACING_SAMPLING_RATE;
import static io.kvorum.server.member.config.Settings.ELECTION_TIMEOUT;
import static io.kvorum.server.member.config.Settings.ENABLE_DISTRIBUTED_TRACING;
import static io.kvorum.server.member.config.Settings.HEARTBEAT_INTERVAL;
import static io.kvorum.server.member.config.Settings.LISTEN_CLIENT_HTTP_URLS;
import static io.kvorum.server.member.config.Settings.LISTEN_CLIENT_URLS;
import static io.kvorum.server.member.config.Settings.LISTEN_METRICS_URLS;
import static io.kvorum.server.member.config.Settings.LISTEN_PEER_URLS;
import static io.kvorum.server.member.config.Settings.MAX_REQUEST_BYTES;
import static io.kvorum.server.member.config.Settings.NAME;
import static io.kvorum.server.member.config.Settings.QUOTA_BACKEND_BYTES;

import io.kvorum.client.core.Endpoint;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.member.config.MemberConfig.AutoCompaction;
import io.kvorum.server.member.config.MemberConfig.Identity;
import io.kvorum.server.member.config.MemberConfig.Listeners;
import io.kvorum.server.member.config.MemberConfig.TokenKind;
import io.kvorum.server.member.config.Setting.Policy;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Turns [SettingValues] into a [MemberConfig]. It derives the values that depend on several
/// settings, rejects conflicts, and logs warnings, using etcd's messages where they exist.
record ConfigResolver(SettingValues settings) {
  private static final Logger log = LoggerFactory.getLogger(ConfigResolver.class);

  private static final long RECOMMENDED_MAX_REQUEST_BYTES = 10L << 20;

  /// The compactor samples the revision ten times per period, and its clock ticks every 100 ms.
  private static final Duration MIN_COMPACTION_PERIOD = Duration.ofSeconds(1);

  /// The longest retention that fits in a Go duration.
  private static final long MAX_RETENTION_HOURS = Duration.ofNanos(Long.MAX_VALUE).toHours();

  private static final long MAX_ELECTION_TIMEOUT_MILLIS = 50_000;
  private static final int MILLION = 1_000_000;
  private static final Set<String> JWT_OPTIONS =
      Set.of("sign-method", "pub-key", "priv-key", "ttl");
  private static final String INVALID_AUTH_OPTIONS = "auth: invalid auth options";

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
    Path dataDir =
        settings
            .get(DATA_DIR)
            .or(() -> SettingValues.toPath("name", settings.get(NAME) + ".etcd"))
            .orElseThrow();
    Listeners listeners = listeners(assignPort);
    MemberConfig.TlsSettings tls = new TlsResolver(settings).resolve(listeners, dataDir);
    Identity identity = new IdentityResolver(settings).resolve(dataDir, listeners, tls.clients());
    @SuppressWarnings("HashCollisions") // the keys are the names of settings
    var config =
        new MemberConfig(Map.copyOf(values), identity, listeners, tls, tokens(), compaction());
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

  private TokenKind tokens() {
    List<String> parts = List.of(settings.get(AUTH_TOKEN).split(",", -1));
    return switch (parts.getFirst()) {
      case "simple", "" -> new TokenKind.Simple(settings.get(AUTH_TOKEN_TTL));
      case "jwt" -> jwt(parts.subList(1, parts.size()));
      default -> throw new ConfigException(INVALID_AUTH_OPTIONS);
    };
  }

  private static TokenKind jwt(List<String> items) {
    Map<String, String> options = new TreeMap<>();
    for (String item : items) {
      String[] option = item.split("=", -1);
      check(option.length == 2 && options.put(option[0], option[1]) == null, INVALID_AUTH_OPTIONS);
    }
    List<String> unknown =
        options.keySet().stream().filter(key -> !JWT_OPTIONS.contains(key)).toList();
    if (!unknown.isEmpty()) {
      log.atWarn().addKeyValue("keys", String.join(",", unknown)).log("unknown JWT options");
    }
    String algorithm = options.getOrDefault("sign-method", "");
    check(
        algorithm.matches("(RS|PS|ES|HS)(256|384|512)|EdDSA"),
        "auth: invalid auth signature method");
    return new TokenKind.Jwt(
        algorithm,
        SettingValues.toPath("auth-token", options.getOrDefault("pub-key", "")),
        SettingValues.toPath("auth-token", options.getOrDefault("priv-key", "")),
        GoDuration.parse(options.getOrDefault("ttl", "5m"))
            .filter(Duration::isPositive)
            .orElseThrow(() -> new ConfigException(INVALID_AUTH_OPTIONS)));
  }

  /// The retention is a duration or a number of hours in `periodic` mode, and a number of revisions
  /// in `revision` mode.
  private AutoCompaction compaction() {
    String retention = settings.get(AUTO_COMPACTION_RETENTION);
    return switch (settings.get(AUTO_COMPACTION_MODE)) {
      case "" -> throw new ConfigException("undefined auto-compaction-mode");
      case "periodic" ->
          periodic(
              parseCount(retention, MAX_RETENTION_HOURS)
                  .map(Duration::ofHours)
                  .or(() -> GoDuration.parse(retention))
                  .filter(duration -> !duration.isNegative())
                  .orElseThrow(
                      () -> invalidRetention("time: invalid duration \"" + retention + "\"")));
      case "revision" ->
          parseCount(retention, Long.MAX_VALUE)
              .<AutoCompaction>map(
                  count ->
                      count == 0 ? new AutoCompaction.Off() : new AutoCompaction.Revisions(count))
              .orElseThrow(() -> invalidRetention("invalid revision count: " + retention));
      case String mode ->
          throw new ConfigException("unknown auto-compaction-mode \"" + mode + "\"");
    };
  }

  private static AutoCompaction periodic(Duration retention) {
    if (retention.isZero()) {
      return new AutoCompaction.Off();
    }
    if (retention.compareTo(MIN_COMPACTION_PERIOD) >= 0) {
      return new AutoCompaction.Periodic(retention);
    }
    log.atWarn()
        .addKeyValue("minimum", MIN_COMPACTION_PERIOD)
        .log("set auto compaction retention to minimum period");
    return new AutoCompaction.Periodic(MIN_COMPACTION_PERIOD);
  }

  /// Returns empty if the retention is not an integer, or exceeds `max`.
  private static Optional<Long> parseCount(String retention, long max) {
    Optional<BigInteger> number = Setting.Syntax.parseGoInteger(retention);
    if (number.isPresent() && number.get().signum() < 0) {
      throw invalidRetention("must not be negative: " + retention);
    }
    return number.filter(n -> n.compareTo(BigInteger.valueOf(max)) <= 0).map(BigInteger::longValue);
  }

  private static ConfigException invalidRetention(String reason) {
    return new ConfigException("error parsing CompactionRetention: " + reason);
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
