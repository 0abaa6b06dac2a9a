package io.kvorum.server.service.lock;

import io.grpc.BindableService;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.server.pipeline.ServiceContext;
import java.util.List;

/// Creates the Lock and Election services, which are both built on keys, leases and watches.
public final class CoordinationServices {
  private CoordinationServices() {}

  /// Returns the two services. They call `kv` and `leases` in process, on behalf of their clients.
  public static List<BindableService> create(
      ServiceContext context, BindableService kv, BindableService leases, WatchHub watches) {
    CallScopedStoreFactory stores =
        new CallScopedStoreFactory(
            List.of(kv, leases), context.writes(), watches, context.access(), context.loops());
    return List.of(new LockService(stores), new ElectionService(stores));
  }
}
