package io.kvorum.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Loads the server and its libraries from the nested jar. They share only the JDK and this package
/// with the application (decision 23).
///
/// This package is compiled for Java 11, so that it can report that the JVM is too old.
final class ServerClassLoader extends ClassLoader {
  private static final int MIN_JAVA_VERSION = 21;
  private static final String SERVER_JAR = "/META-INF/kvorum/server.jar";
  private static final String RUNTIME_PACKAGE = "io.kvorum.embedded.runtime.";

  private static @Nullable ServerClassLoader instance;

  static {
    registerAsParallelCapable();
  }

  private final NestedJar jar;

  ServerClassLoader(NestedJar jar) {
    super("kvorum", getPlatformClassLoader());
    this.jar = jar;
  }

  /// @param implementation the simple name of a class in the runtime package
  static <T> T newBuilder(String implementation, Class<T> type) {
    if (Runtime.version().feature() < MIN_JAVA_VERSION) {
      throw new EmbeddedException(
          String.format(
              "embedded Kvorum requires Java %s or later, but this is Java %s; on Java 17, use"
                  + " KvorumContainer from io.kvorum:kvorum-testcontainers",
              MIN_JAVA_VERSION, Runtime.version().feature()));
    }
    try {
      ClassLoader loader = instance();
      NativeLibraries.requireForThisPlatform(loader);
      return type.cast(
          loader.loadClass(RUNTIME_PACKAGE + implementation).getConstructor().newInstance());
    } catch (IOException | ReflectiveOperationException e) {
      throw new EmbeddedException("cannot load the server: " + e, e);
    }
  }

  private static synchronized ServerClassLoader instance() throws IOException {
    if (instance == null) {
      // This also initializes the application's logging backend, which may look for its
      // configuration through the context class loader, and would not find it on a server thread.
      System.getLogger(TestCluster.class.getName())
          .log(System.Logger.Level.DEBUG, "loading the server");
      try (InputStream content = ServerClassLoader.class.getResourceAsStream(SERVER_JAR)) {
        if (content == null) {
          throw new EmbeddedException("kvorum-embedded is incomplete: it lacks " + SERVER_JAR);
        }
        instance = new ServerClassLoader(NestedJar.open(content));
      }
    }
    return instance;
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      try {
        byte[] bytes = jar.read(name.replace('.', '/') + ".class");
        return bytes == null ? loadSharedClass(name) : defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }

  private Class<?> loadSharedClass(String name) throws ClassNotFoundException {
    String packageName = name.substring(0, Math.max(name.lastIndexOf('.'), 0));
    if (packageName.equals(TestCluster.class.getPackageName())) {
      return Class.forName(name, false, TestCluster.class.getClassLoader());
    }
    // The platform class loader also finds the classes on the application's module path.
    Class<?> type = getParent().loadClass(name);
    if (type.getClassLoader() != null && !type.getClassLoader().equals(getParent())) {
      throw new ClassNotFoundException(name);
    }
    return type;
  }

  @Override
  protected @Nullable URL findResource(String name) {
    return NativeLibraries.isLibrary(name) ? NativeLibraries.find(name) : jar.find(name);
  }

  @Override
  protected Enumeration<URL> findResources(String name) {
    URL url = findResource(name);
    return Collections.enumeration(url == null ? List.of() : List.of(url));
  }

  /// Keeps RocksDB and Netty from loading the application's versions from `java.library.path`.
  @Override
  protected String findLibrary(String name) {
    throw new UnsatisfiedLinkError("the server does not search java.library.path for " + name);
  }
}
