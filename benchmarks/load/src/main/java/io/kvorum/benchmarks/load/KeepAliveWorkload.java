package io.kvorum.benchmarks.load;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import java.time.Duration;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Each worker renews its own lease on its own stream.
public record KeepAliveWorkload(Duration ttl) implements Workload {
  private static final MethodDescriptor<LeaseGrantRequest, byte[]> GRANT =
      RawResponses.of(LeaseGrpc.getLeaseGrantMethod());
  private static final MethodDescriptor<LeaseKeepAliveRequest, byte[]> KEEP_ALIVE =
      RawResponses.of(LeaseGrpc.getLeaseKeepAliveMethod());

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    return new KeepAliveWorker(connection);
  }

  private final class KeepAliveWorker implements LoadWorker {
    private final Connection connection;
    private @Nullable ClientCall<LeaseKeepAliveRequest, byte[]> stream;
    private LeaseKeepAliveRequest request = LeaseKeepAliveRequest.getDefaultInstance();
    private @Nullable OperationCallback pendingCallback;

    KeepAliveWorker(Connection connection) {
      this.connection = connection;
    }

    @Override
    public void startOperation(OperationCallback callback) {
      pendingCallback = callback;
      ClientCall<LeaseKeepAliveRequest, byte[]> open = stream;
      if (open == null) {
        connection.call(
            GRANT,
            LeaseGrantRequest.newBuilder().setTTL(ttl.toSeconds()).build(),
            this::fail,
            response ->
                open(RawResponses.readVarint(response, LeaseGrantResponse.ID_FIELD_NUMBER)));
      } else {
        open.sendMessage(request);
      }
    }

    private void open(long lease) {
      request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
      stream =
          connection.open(
              KEEP_ALIVE,
              request,
              new ClientCall.Listener<>() {
                @Override
                public void onMessage(byte[] response) {
                  OperationCallback callback = pendingCallback;
                  if (callback != null) {
                    pendingCallback = null;
                    callback.onSuccess("keep-alive", 1);
                  }
                }

                @Override
                public void onClose(Status status, Metadata trailers) {
                  fail(status);
                }
              });
    }

    private void fail(Status status) {
      stream = null;
      OperationCallback callback = pendingCallback;
      if (callback != null) {
        pendingCallback = null;
        callback.onFailure(status);
      }
    }
  }
}
