package io.kvorum.embedded;

final class ServerClassLoader {
  private ServerClassLoader() {}

  static Kvorum.Builder newBuilder() {
    try {
      return (Kvorum.Builder)
          Class.forName("io.kvorum.embedded.runtime.ClusterBuilder").getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new KvorumException("cannot load the server", e);
    }
  }
}
