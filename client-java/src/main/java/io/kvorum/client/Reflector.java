package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.Event;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Keeps a [DefaultCache] up to date, like the reflector of a Kubernetes informer. It lists a range
/// at one revision, watches it from the next, and starts over if that revision is compacted or the
/// cluster has a different history after a reconnect.
///
/// State is confined to the cache's serial executor, which borrows the core's threads.
final class Reflector {
  private static final System.Logger log = System.getLogger(Cache.class.getName());

  /// Keys per request. Halved whenever a response is too large.
  private static final int MAX_PAGE_KEYS = 1000;

  private final ClientRuntime runtime;
  private final KvClient kv;
  private final RequestRange range;
  private final DefaultCache<?, ?> cache;
  private final Executor serial;

  private int pageKeys = MAX_PAGE_KEYS;
  private int failures; // since the watch was last created
  private @Nullable ClientWatcher watcher;
  private boolean hasLoggedDenial; // since the cache was last synced
  private boolean stopped;

  Reflector(
      ClientRuntime runtime,
      RequestRange range,
      Duration timeout,
      DefaultCache<?, ?> cache,
      Executor serial) {
    this.runtime = runtime;
    this.kv = runtime.rpc().kv().withTimeout(timeout);
    this.range = range;
    this.cache = cache;
    this.serial = serial;
  }

  void list() {
    listFrom(Get.of(range), 0, new ArrayList<>());
  }

  /// @param revision the revision of the earlier pages, or 0 for the first page
  private void listFrom(Get rest, long revision, List<io.kvorum.proto.mvcc.KeyValue> listed) {
    if (stopped) {
      return;
    }
    var unused =
        kv.get(rest.revision(revision).limit(pageKeys))
            .whenCompleteAsync(
                (page, error) -> {
                  if (error == null) {
                    onPage(page, revision == 0 ? page.getHeader().getRevision() : revision, listed);
                  } else {
                    onListFailure(runtime.translate(error));
                  }
                },
                serial);
  }

  private void onPage(
      RangeResponse page, long revision, List<io.kvorum.proto.mvcc.KeyValue> listed) {
    listed.addAll(page.getKvsList());
    if (page.getMore()) {
      listFrom(Get.of(range).after(listed.get(listed.size() - 1).getKey()), revision, listed);
    } else if (!stopped) {
      cache.replace(listed, revision);
      Observer observer = new Observer();
      watcher =
          runtime.rpc().watch().watch(WatchSpec.of(range).from(revision + 1), observer, serial);
      var unused = watcher.created().thenRunAsync(observer::onCreated, serial);
    }
  }

  private void onListFailure(ClientException failure) {
    if (failure.reason() == Reason.TOO_LARGE && pageKeys > 1) {
      pageKeys /= 2;
      list();
    } else if (Failures.canHeal(failure)) {
      listLater(failure);
    } else {
      cache.fail(failure);
    }
  }

  private void onWatchFailure(ClientException failure) {
    // A listing skips the events that are too large for the stream.
    if (Failures.canHeal(failure) || failure.reason() == Reason.TOO_LARGE) {
      listLater(failure);
    } else {
      cache.fail(failure);
    }
  }

  private void listLater(ClientException cause) {
    if (Failures.isDenial(cause) && !hasLoggedDenial) {
      hasLoggedDenial = true;
      log.log(Level.WARNING, "cannot cache " + cache.name() + "; retrying: " + cause.getMessage());
    }
    cache.onUnsynced(cause);
    runtime.rpc().retryLater(++failures, () -> serial.execute(this::list));
  }

  void stop() {
    stopped = true;
    if (watcher != null) {
      watcher.close();
    }
  }

  private final class Observer implements WatchObserver {
    /// Needed because `onCreated` comes from a future, which can be overtaken by the callbacks.
    private int disconnects;

    private boolean unverified;

    void onCreated() {
      if (disconnects == 0) {
        onSynced();
      }
    }

    private void onSynced() {
      failures = 0;
      hasLoggedDenial = false;
      cache.onSynced();
    }

    @Override
    public void onEvents(List<Event> events) {
      cache.apply(events);
    }

    @Override
    public void onProgress(long revision) {
      cache.advance(revision);
    }

    @Override
    public void onDisconnect(RpcException cause) {
      disconnects++;
      cache.onUnsynced(runtime.translate(cause));
    }

    /// A cluster that was restored or replaced accepts the watch as if nothing had happened.
    @Override
    public void onReconnect() {
      if (unverified) { // events from the previous connection might have spoiled the fingerprint
        startOver(historyChanged());
        return;
      }
      unverified = true;
      int connection = disconnects;
      Predicate<RangeResponse> matchesCache = cache.fingerprint();
      Get newest =
          Get.of(range)
              .revision(cache.revision())
              .sorted(SortTarget.MOD, SortOrder.DESCEND)
              .limit(1);
      var unused =
          kv.get(newest)
              .whenCompleteAsync(
                  (response, error) -> {
                    if (connection != disconnects || stopped) {
                      return;
                    }
                    if (error == null && matchesCache.test(response)) {
                      unverified = false;
                      onSynced();
                    } else {
                      startOver(error == null ? historyChanged() : runtime.translate(error));
                    }
                  },
                  serial);
    }

    private void startOver(ClientException cause) {
      disconnects++;
      requireNonNull(watcher).close();
      listLater(cause);
    }

    private ClientException historyChanged() {
      return new ClientException(
          Reason.FUTURE_REVISION,
          Outcome.NOT_APPLIED,
          "the cluster might have a different history",
          null);
    }

    @Override
    public void onError(RpcException reason) {
      disconnects++;
      onWatchFailure(runtime.translate(reason));
    }
  }
}
