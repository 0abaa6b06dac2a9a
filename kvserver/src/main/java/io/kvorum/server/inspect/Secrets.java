package io.kvorum.server.inspect;

/// The rules for masking Kubernetes Secrets that apply to both of their encodings.
final class Secrets {
  static final String KIND = "Secret";
  static final String MASK = "<masked>";

  private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

  private Secrets() {}

  /// Returns whether an annotation of a Secret can hold its data. Like `kubectl apply`, other
  /// deployment tools store a JSON copy of the object, each under its own name.
  static boolean isSensitiveAnnotation(String name, String value) {
    return name.equals(LAST_APPLIED) || value.stripLeading().startsWith("{");
  }
}
