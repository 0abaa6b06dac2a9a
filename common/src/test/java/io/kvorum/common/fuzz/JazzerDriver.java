package io.kvorum.common.fuzz;

import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Adapts a [FuzzTarget] to Jazzer, which calls these static methods by name.
public final class JazzerDriver {
  private static @Nullable FuzzTarget target;

  private JazzerDriver() {}

  /// Creates the target, and writes its corpus to `corpus` in the working directory.
  ///
  /// @param arguments the target's class name
  public static void fuzzerInitialize(String[] arguments) throws Exception {
    Constructor<? extends FuzzTarget> constructor =
        Class.forName(arguments[0]).asSubclass(FuzzTarget.class).getDeclaredConstructor();
    constructor.setAccessible(true);
    target = constructor.newInstance();
    for (Map.Entry<String, byte[]> input : Corpus.of(target).entrySet()) {
      Files.write(Path.of("corpus", input.getKey()), input.getValue());
    }
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    Objects.requireNonNull(target).fuzz(input);
  }

  public static void fuzzerTearDown() {
    Objects.requireNonNull(target).close();
  }
}
