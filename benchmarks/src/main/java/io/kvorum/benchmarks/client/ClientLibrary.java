package io.kvorum.benchmarks.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.kvorum.client.AsyncKeyValueStore;
import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Puts and gets of strings, as an application would write them with a library's default settings.
interface ClientLibrary {
  Object put(String key, String value);

  String get(String key);

  CompletableFuture<?> putAsync(String key, String value);

  CompletableFuture<String> getAsync(String key);

  /// The client stays open until the process exits.
  static ClientLibrary connect(String name, String url) {
    if (name.equals("jetcd")) {
      return new Jetcd(Client.builder().endpoints(url).build().getKVClient());
    }
    // jetcd has no timeout by default, so a stalled machine must not fail only this client.
    KvorumClient client = KvorumClient.builder(url).timeout(Duration.ofMinutes(1)).build();
    return new KvorumJava(client, client.async());
  }

  record KvorumJava(KvorumClient client, AsyncKeyValueStore<String, String> async)
      implements ClientLibrary {
    @Override
    public Object put(String key, String value) {
      return client.put(key, value);
    }

    @Override
    public String get(String key) {
      return client.get(key).orElseThrow().value();
    }

    @Override
    public CompletableFuture<?> putAsync(String key, String value) {
      return async.put(key, value);
    }

    @Override
    public CompletableFuture<String> getAsync(String key) {
      return async.get(key).thenApply(found -> found.orElseThrow().value());
    }
  }

  record Jetcd(KV kv) implements ClientLibrary {
    @Override
    public Object put(String key, String value) {
      return putAsync(key, value).join();
    }

    @Override
    public String get(String key) {
      return getAsync(key).join();
    }

    @Override
    public CompletableFuture<?> putAsync(String key, String value) {
      return kv.put(ByteSequence.from(key, UTF_8), ByteSequence.from(value, UTF_8));
    }

    @Override
    public CompletableFuture<String> getAsync(String key) {
      return kv.get(ByteSequence.from(key, UTF_8))
          .thenApply(response -> response.getKvs().getFirst().getValue().toString(UTF_8));
    }
  }
}
