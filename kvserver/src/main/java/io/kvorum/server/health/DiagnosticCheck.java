package io.kvorum.server.health;

/// A feature's part of a diagnosis. A pure function of the members' reports.
@FunctionalInterface
public interface DiagnosticCheck {
  Findings diagnose(ClusterReport cluster);
}
