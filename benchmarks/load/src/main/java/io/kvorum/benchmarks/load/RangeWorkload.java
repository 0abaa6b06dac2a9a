package io.kvorum.benchmarks.load;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import java.util.SplittableRandom;

/// Reads existing keys.
///
/// @param size the number of keys per response; 1 for [AccessPattern#KEY]
/// @param serializable whether to use serializable reads
public record RangeWorkload(
    BenchmarkKeys benchmarkKeys, AccessPattern accessPattern, int size, boolean serializable)
    implements Workload {
  private static final MethodDescriptor<RangeRequest, byte[]> RANGE =
      RawResponses.of(KVGrpc.getRangeMethod());
  private static final MethodDescriptor<RangeRequest, byte[]> STREAM =
      RawResponses.of(KVGrpc.getRangeStreamMethod());

  /// The access pattern.
  public enum AccessPattern {
    /// A point lookup.
    KEY,
    /// A fixed-size range that starts at a random key.
    SPAN,
    /// A paginated scan of all keys at one revision. Each response also counts the remaining keys.
    PAGE,
    /// The same range as [#SPAN], read as a stream.
    STREAM
  }

  public RangeWorkload {
    if (size < 1 || size > benchmarkKeys.count()) {
      throw new IllegalArgumentException(
          "range size %d must be between 1 and the key count %d"
              .formatted(size, benchmarkKeys.count()));
    }
  }

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    return switch (accessPattern) {
      case KEY -> callback -> send(connection, singleKey(random), callback);
      case SPAN -> callback -> send(connection, span(random), callback);
      case PAGE -> new Paginator(connection, random.nextInt(benchmarkKeys.count()));
      case STREAM -> callback -> stream(connection, span(random), callback);
    };
  }

  private RangeRequest singleKey(SplittableRandom random) {
    return RangeRequest.newBuilder()
        .setKey(benchmarkKeys.key(random.nextInt(benchmarkKeys.count())))
        .setSerializable(serializable)
        .build();
  }

  private RangeRequest span(SplittableRandom random) {
    int first = random.nextInt(benchmarkKeys.count() - size + 1);
    return RangeRequest.newBuilder()
        .setKey(benchmarkKeys.key(first))
        .setRangeEnd(benchmarkKeys.key(first + (long) size))
        .setSerializable(serializable)
        .build();
  }

  private void send(Connection connection, RangeRequest request, OperationCallback callback) {
    connection.call(
        RANGE, request, callback::onFailure, response -> complete(countKeys(response), callback));
  }

  private void complete(int keyCount, OperationCallback callback) {
    if (keyCount == size) {
      callback.onSuccess("range", keyCount);
    } else {
      callback.onFailure(Status.NOT_FOUND); // the keys were not preloaded, or the response is wrong
    }
  }

  private static int countKeys(byte[] response) {
    return RawResponses.count(response, RangeResponse.KVS_FIELD_NUMBER);
  }

  private void stream(Connection connection, RangeRequest request, OperationCallback callback) {
    connection.stream(
        STREAM,
        request,
        new ClientCall.Listener<>() {
          private int keyCount;

          @Override
          public void onMessage(byte[] chunk) {
            keyCount +=
                RawResponses.count(
                    chunk,
                    RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER,
                    RangeResponse.KVS_FIELD_NUMBER);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
              complete(keyCount, callback);
            } else {
              callback.onFailure(status);
            }
          }
        });
  }

  /// Pages through to the last key, then starts over at a new revision.
  private final class Paginator implements LoadWorker {
    private final Connection connection;
    private long nextKeyIndex;
    private long revision; // 0 means the current revision

    Paginator(Connection connection, long first) {
      this.connection = connection;
      this.nextKeyIndex = first;
    }

    @Override
    public void startOperation(OperationCallback callback) {
      RangeRequest page =
          RangeRequest.newBuilder()
              .setKey(benchmarkKeys.key(nextKeyIndex))
              .setRangeEnd(benchmarkKeys.end())
              .setLimit(size)
              .setRevision(revision)
              .setSerializable(serializable)
              .build();
      connection.call(RANGE, page, callback::onFailure, response -> onPage(response, callback));
    }

    private void onPage(byte[] response, OperationCallback callback) {
      int keyCount = countKeys(response);
      if (keyCount == 0) {
        nextKeyIndex = 0;
        revision = 0;
        callback.onFailure(Status.NOT_FOUND);
        return;
      }
      nextKeyIndex += keyCount;
      revision = revision == 0 ? RawResponses.revision(response) : revision;
      if (nextKeyIndex >= benchmarkKeys.count()) {
        nextKeyIndex = 0;
        revision = 0;
      }
      callback.onSuccess("page", keyCount);
    }
  }
}
