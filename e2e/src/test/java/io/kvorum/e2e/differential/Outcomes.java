package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BinaryOperator;

/// What one server did in each case of a generated comparison.
final class Outcomes {
  private final Map<String, String> byCase = new LinkedHashMap<>();

  void put(String input, String outcome) {
    byCase.put(input, outcome);
  }

  String get(String input) {
    return Objects.requireNonNull(byCase.get(input), input);
  }

  /// Replaces each outcome with what `replacement` returns for its case and for it.
  void replaceAll(BinaryOperator<String> replacement) {
    byCase.replaceAll(replacement);
  }

  /// Fails with one line for each case that differs.
  void assertSameAs(Outcomes etcd) {
    assertThat(byCase.keySet()).isNotEmpty().isEqualTo(etcd.byCase.keySet());
    List<String> differences =
        byCase.keySet().stream()
            .filter(input -> !Objects.equals(byCase.get(input), etcd.byCase.get(input)))
            .map(input ->
                "%.150s => etcd: %s; Kvorum: %s"
                    .formatted(input, etcd.byCase.get(input), byCase.get(input)))
            .map(line -> line.replace("\r", "\\r").replace("\n", "\\n"))
            .toList();
    System.out.printf("%d of %d cases differ%n", differences.size(), byCase.size());
    assertThat(differences).withFailMessage(() -> String.join("\n", differences)).isEmpty();
  }
}
