package io.kvorum.client;

import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/// A client's open caches, and the listeners of [KvorumClient#onCache]. Thread-safe.
final class OpenCaches {
  private static final System.Logger log = System.getLogger(Cache.class.getName());

  private final Executor callbacks;
  private final Map<Cache<?, ?>, String> names = new LinkedHashMap<>();
  private final List<BiConsumer<String, Cache<?, ?>>> listeners = new ArrayList<>();

  OpenCaches(Executor callbacks) {
    this.callbacks = callbacks;
  }

  synchronized void add(String name, Cache<?, ?> cache) {
    names.put(cache, name);
    listeners.forEach(listener -> tell(listener, name, cache));
  }

  synchronized void remove(Cache<?, ?> cache) {
    names.remove(cache);
  }

  synchronized void addListener(BiConsumer<String, Cache<?, ?>> listener) {
    listeners.add(listener);
    names.forEach((cache, name) -> tell(listener, name, cache));
  }

  private void tell(BiConsumer<String, Cache<?, ?>> listener, String name, Cache<?, ?> cache) {
    callbacks.execute(() -> {
      try {
        listener.accept(name, cache);
      } catch (RuntimeException e) {
        log.log(Level.WARNING, "a listener failed on the cache of " + name, e);
      }
    });
  }
}
