package io.kvorum.client;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// A permit that is held for as long as an ordinary key exists.
record FakePermit(Bytes key, long fencingToken, Runnable release) implements Permit {
  /// @param namespace the namespace of `client`
  static Permit acquire(KvorumClient client, String namespace, String name) {
    long revision = client.put(name, "");
    return new FakePermit(Bytes.utf8(namespace + name), revision, () -> client.delete(name));
  }

  @Override
  public OptionalLong leaseId() {
    return OptionalLong.empty();
  }

  /// Always true, like the permit of a process that has been paused.
  @Override
  public boolean isHeld() {
    return true;
  }

  @Override
  public CompletionStage<ClientException> lost() {
    return new CompletableFuture<>();
  }

  @Override
  public void close() {
    release.run();
  }
}
