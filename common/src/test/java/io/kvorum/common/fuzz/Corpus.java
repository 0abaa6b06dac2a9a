package io.kvorum.common.fuzz;

import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/// The inputs of a [FuzzTarget]: its seeds, and the files in the test resource `fuzz/NAME.zip`,
/// where `NAME` is the target's simple class name.
final class Corpus {
  private Corpus() {}

  /// Returns the inputs by name, seeds first.
  static Map<String, byte[]> of(FuzzTarget target) throws Exception {
    Map<String, byte[]> inputs = new LinkedHashMap<>();
    for (byte[] seed : target.seeds()) {
      inputs.put("seed-" + inputs.size(), seed);
    }
    Class<?> type = target.getClass();
    InputStream archive = type.getResourceAsStream("/fuzz/" + type.getSimpleName() + ".zip");
    if (archive != null) {
      try (ZipInputStream files = new ZipInputStream(archive)) {
        for (ZipEntry file = files.getNextEntry(); file != null; file = files.getNextEntry()) {
          inputs.put(file.getName(), files.readAllBytes());
        }
      }
    }
    return inputs;
  }
}
