package io.kvorum.server.config;

import static io.kvorum.server.config.ConfigException.check;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Feature gate states by name. All of etcd's gates are accepted, although some have no effect.
public record FeatureGates(NavigableMap<String, Boolean> states) {
  private static final String ALL_ALPHA = "AllAlpha";
  private static final String ALL_BETA = "AllBeta";

  /// Gates that are disabled by default.
  private static final List<String> ALPHA =
      List.of(
          "StopGRPCServiceOnDefrag",
          "InitialCorruptCheck",
          "CompactHashCheck",
          "LeaseCheckpoint",
          "LeaseCheckpointPersist",
          "SetMemberLocalAddr",
          "PriorityRequest");

  /// Gates that are enabled by default.
  private static final List<String> BETA =
      List.of("TxnModeWriteWithSharedBuffer", "FastLeaseKeepAlive", "NonBlockingDefrag");

  public FeatureGates {
    states = Collections.unmodifiableNavigableMap(new TreeMap<>(states));
  }

  public boolean isEnabled(String name) {
    return Boolean.TRUE.equals(states.get(name));
  }

  /// Returns the gate's maturity stage as etcd reports it: `ALPHA` or `BETA`.
  public static String stage(String name) {
    return BETA.contains(name) || name.equals(ALL_BETA) ? "BETA" : "ALPHA";
  }

  private static FeatureGates defaults() {
    NavigableMap<String, Boolean> states = new TreeMap<>();
    ALPHA.forEach(name -> states.put(name, false));
    BETA.forEach(name -> states.put(name, true));
    states.put(ALL_ALPHA, false);
    states.put(ALL_BETA, false);
    return new FeatureGates(states);
  }

  /// Parses the items of `--feature-gates`, such as `InitialCorruptCheck=true`.
  static FeatureGates parse(List<String> items) {
    Map<String, Boolean> overrides = new TreeMap<>();
    for (String item : items) {
      String[] parts = item.split("\\s*=\\s*", 2);
      check(parts.length == 2, "missing bool value for %s", item);
      check(defaults().states.containsKey(parts[0]), "unrecognized feature gate: %s", parts[0]);
      Optional<Boolean> state = Setting.Syntax.parseBool(parts[1]);
      check(state.isPresent(), "invalid value of %s=%s, err: parse error", parts[0], parts[1]);
      overrides.put(parts[0], state.orElseThrow());
    }
    FeatureGates gates = defaults().with(overrides);
    check(
        gates.isEnabled("LeaseCheckpoint") || !gates.isEnabled("LeaseCheckpointPersist"),
        "setting LeaseCheckpointPersist requires LeaseCheckpoint to be on");
    return gates;
  }

  /// Returns a copy with the given overrides. `AllAlpha` and `AllBeta` set all gates of that stage
  /// that are not explicitly overridden.
  private FeatureGates with(Map<String, Boolean> overrides) {
    NavigableMap<String, Boolean> merged = new TreeMap<>();
    states.forEach((name, current) -> {
      String group = stage(name).equals("BETA") ? ALL_BETA : ALL_ALPHA;
      merged.put(name, overrides.getOrDefault(name, overrides.getOrDefault(group, current)));
    });
    return new FeatureGates(merged);
  }
}
