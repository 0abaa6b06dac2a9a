package io.kvorum.server.admin;

import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.server.inspect.StoreInspector;

/// The `kvorum.v1.Admin` service. Its methods run on the call's event loop.
public final class AdminService extends AdminGrpc.AdminImplBase {
  private final StoreInspector store;

  public AdminService(StoreInspector store) {
    this.store = store;
  }
}
