package io.kvorum.examples;

import io.kvorum.client.Cache;
import io.kvorum.client.ClientException;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Permit;
import java.util.concurrent.LinkedBlockingQueue;

/// A controller that keeps `apps/NAME/status` in line with `apps/NAME/spec`. Run several copies:
/// one leads, and the others stand by. The argument is a comma-separated list of endpoints.
public class Controller {
  public static void main(String[] args) throws Exception {
    try (KvorumClient client = KvorumClient.connect(args[0])) {
      var candidate = client.lead("controller", "", leadership -> reconcile(client, leadership));
      candidate.done().toCompletableFuture().get();
    }
  }

  /// Runs until it is interrupted, which happens when leadership is lost.
  static void reconcile(KvorumClient client, Permit leadership) throws InterruptedException {
    var queue = new LinkedBlockingQueue<String>();
    try (Cache<String, String> apps = client.cachePrefix("apps/")) {
      // Watching the statuses too repairs those that are stale or have lost their spec.
      apps.subscribe(event -> queue.add(event.key().replaceFirst("[^/]*$", "")));
      while (true) {
        String app = queue.take();
        String status = apps.get(app + "spec").map(spec -> "running " + spec.value()).orElse(null);
        try {
          // The cluster rejects this write if another controller has taken over.
          client.fencedBy(leadership).update(app + "status", current -> status);
        } catch (ClientException e) {
          Thread.sleep(100);
          queue.add(app);
        }
      }
    }
  }
}
