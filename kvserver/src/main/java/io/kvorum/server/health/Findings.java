package io.kvorum.server.health;

import io.kvorum.proto.health.Finding;
import io.kvorum.proto.health.Finding.Severity;
import java.util.ArrayList;
import java.util.List;

/// Collects the findings of one check.
public final class Findings {
  private final String check;
  private final List<Finding> findings = new ArrayList<>();

  /// @param check the name of the check, which is part of the API
  public Findings(String check) {
    this.check = check;
  }

  public void add(Severity severity, String message, String remedy) {
    findings.add(
        Finding.newBuilder()
            .setCheck(check)
            .setSeverity(severity)
            .setMessage(message)
            .setRemedy(remedy)
            .build());
  }

  /// Adds a finding that says that all is well, unless there already is one.
  public void addOkIfEmpty(String message) {
    if (findings.isEmpty()) {
      add(Severity.OK, message, "");
    }
  }

  public List<Finding> toList() {
    return List.copyOf(findings);
  }
}
