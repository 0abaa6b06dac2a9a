package io.kvorum.server.config;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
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
      List.of("TxnModeWriteWithSharedBuffer", "FastLeaseKeepAlive");

  public FeatureGates {
    states = Collections.unmodifiableNavigableMap(new TreeMap<>(states));
  }

  public boolean isEnabled(String name) {
    return Boolean.TRUE.equals(states.get(name));
  }

  /// Returns the gate's maturity stage as etcd reports it: `ALPHA` or `BETA`.
  public static String stageOf(String name) {
    return BETA.contains(name) || name.equals(ALL_BETA) ? "BETA" : "ALPHA";
  }

  public static FeatureGates defaults() {
    NavigableMap<String, Boolean> states = new TreeMap<>();
    ALPHA.forEach(name -> states.put(name, false));
    BETA.forEach(name -> states.put(name, true));
    states.put(ALL_ALPHA, false);
    states.put(ALL_BETA, false);
    return new FeatureGates(states);
  }

  /// Returns these gates with the given overrides. `AllAlpha` and `AllBeta` set all gates of that
  /// stage that have no override of their own.
  public FeatureGates with(Map<String, Boolean> overrides) {
    NavigableMap<String, Boolean> next = new TreeMap<>();
    states.forEach(
        (name, before) -> {
          String group = stageOf(name).equals("BETA") ? ALL_BETA : ALL_ALPHA;
          next.put(name, overrides.getOrDefault(name, overrides.getOrDefault(group, before)));
        });
    return new FeatureGates(next);
  }
}
