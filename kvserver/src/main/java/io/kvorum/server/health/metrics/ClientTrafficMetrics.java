package io.kvorum.server.health.metrics;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.kvorum.server.response.ResponseStream;
import java.util.concurrent.atomic.LongAdder;

/// Counts the wire bytes of gRPC messages across all clients. The tracer has no per-call state, so
/// all calls share it.
final class ClientTrafficMetrics extends ServerStreamTracer.Factory {
  private final LongAdder received = new LongAdder();
  private final LongAdder sent = new LongAdder();
  private final ServerStreamTracer tracer =
      new ServerStreamTracer() {
        @Override
        public Context filterContext(Context context) {
          ResponseStream.trace(context, this);
          return context;
        }

        @Override
        public void inboundWireSize(long bytes) {
          received.add(bytes);
        }

        @Override
        public void outboundWireSize(long bytes) {
          sent.add(bytes);
        }
      };

  ClientTrafficMetrics(Meters meters) {
    meters.functionCounter(
        "etcd_network_client_grpc_received_bytes_total",
        "Bytes of gRPC messages received from clients.",
        received::sum);
    meters.functionCounter(
        "etcd_network_client_grpc_sent_bytes_total",
        "Bytes of gRPC messages sent to clients.",
        sent::sum);
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return tracer;
  }
}
