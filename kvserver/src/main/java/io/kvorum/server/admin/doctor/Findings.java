package io.kvorum.server.admin.doctor;

import io.kvorum.proto.admin.Finding;
import io.kvorum.proto.admin.Finding.Severity;
import java.util.ArrayList;
import java.util.List;

/// Collects the findings of one check.
final class Findings {
  private final String check;
  private final List<Finding> findings = new ArrayList<>();

  /// @param check the name of the check, which is part of the API
  Findings(String check) {
    this.check = check;
  }

  void add(Severity severity, String message, String remedy) {
    findings.add(
        Finding.newBuilder()
            .setCheck(check)
            .setSeverity(severity)
            .setMessage(message)
            .setRemedy(remedy)
            .build());
  }

  /// Adds a finding that says that all is well, unless there already is one.
  void addOkIfEmpty(String message) {
    if (findings.isEmpty()) {
      add(Severity.OK, message, "");
    }
  }

  List<Finding> toList() {
    return List.copyOf(findings);
  }
}
