package io.kvorum.e2e.nemesis;

import java.util.List;
import java.util.Set;

/// How the members of a run are configured and loaded.
enum Profile {
  /// Small JVMs that start quickly, without TLS, auth, or an archive.
  MINIMAL,
  /// The launcher's JVM for eight cores, which has G1 and four event loops, with mutual TLS, auth,
  /// and an encrypted archive.
  PRODUCTION,
  /// Like [#PRODUCTION], but on the real disk, with the default limits, a [KubernetesLoad], and a
  /// fault every few minutes. The first member is never restarted, because that would hide a leak.
  SOAK;

  /// The faults that can spare one process, and need neither a tmpfs nor a preloaded library.
  private static final String SOAK_FAULTS =
      "kill-one,terminate,replace,pause,isolate,split,one-way,bridge,slow-links,resets,move-leader";

  Set<FaultKind> faults() {
    return FaultKind.select(this == SOAK ? SOAK_FAULTS : "all");
  }

  /// Returns flags with which the undo window and the archive reach their full size early in a run.
  List<String> retentionFlags() {
    int seconds = this == SOAK ? 300 : 10;
    return List.of(
        "--undo-window=" + 2 * seconds + "s",
        "--archive-base-interval=" + seconds + "s",
        "--archive-min-age=" + seconds + "s",
        "--archive-keep=3");
  }
}
