package io.kvorum.embedded;

import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Finds RocksDB's native library in the jars of `kvorum-embedded-natives`. They keep it in a
/// directory of their own, where the application's RocksDB does not look.
final class NativeLibraries {
  private static final String DIRECTORY = "META-INF/kvorum/native/";

  /// The Maven classifier of the jar that contains each library.
  private static final Map<String, String> CLASSIFIERS =
      Map.of(
          "librocksdbjni-linux64.so", "linux-x86_64",
          "librocksdbjni-linux64-musl.so", "linux-x86_64-musl",
          "librocksdbjni-linux-aarch64.so", "linux-aarch_64",
          "librocksdbjni-linux-aarch64-musl.so", "linux-aarch_64-musl",
          "librocksdbjni-osx-x86_64.jnilib", "osx-x86_64",
          "librocksdbjni-osx-arm64.jnilib", "osx-aarch_64",
          "librocksdbjni-win64.dll", "windows-x86_64");

  private NativeLibraries() {}

  static boolean isLibrary(String resourceName) {
    return CLASSIFIERS.containsKey(resourceName);
  }

  static @Nullable URL find(String library) {
    return NativeLibraries.class.getClassLoader().getResource(DIRECTORY + library);
  }

  /// Checks for the library that the RocksDB in `server` will ask for.
  ///
  /// @throws EmbeddedException if this platform is not supported, or its jar has been excluded
  static void requireForThisPlatform(ClassLoader server) throws ReflectiveOperationException {
    String library;
    try {
      library =
          (String)
              server
                  .loadClass("org.rocksdb.util.Environment")
                  .getMethod("getJniLibraryFileName", String.class)
                  .invoke(null, "rocksdb");
    } catch (InvocationTargetException e) {
      throw new EmbeddedException(unsupportedPlatformMessage(), e);
    }
    if (!isLibrary(library)) {
      throw new EmbeddedException(unsupportedPlatformMessage());
    }
    if (find(library) == null) {
      throw new EmbeddedException(
          "the native library for this platform is missing: add the dependency"
              + " io.kvorum:kvorum-embedded-natives with the classifier "
              + CLASSIFIERS.get(library));
    }
  }

  private static String unsupportedPlatformMessage() {
    return String.format(
        "embedded Kvorum does not support %s on %s",
        System.getProperty("os.name"), System.getProperty("os.arch"));
  }
}
