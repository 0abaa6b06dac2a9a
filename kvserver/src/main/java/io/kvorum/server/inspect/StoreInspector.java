package io.kvorum.server.inspect;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.server.rpc.ServiceContext;
import java.time.InstantSource;

/// Validates the admin calls that work on keys, and starts a [Scan] for each. Its methods must be
/// called from the call's handler.
public final class StoreInspector {
  private final ServiceContext context;
  private final InstantSource clock;

  public StoreInspector(ServiceContext context, InstantSource clock) {
    this.context = context;
    this.clock = clock;
  }

  <T> void start(Scan<T> scan, StreamObserver<T> observer) {
    new ScanStream<>(context, clock, scan, (ServerCallStreamObserver<T>) observer).start();
  }
}
