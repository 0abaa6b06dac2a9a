package io.kvorum.e2e.differential;

import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import java.util.concurrent.CompletableFuture;

/// Merges the chunks of a RangeStream into one result, which must equal the Range response
/// (spec/api.md §3.1 RangeStream).
final class ChunkMerger implements StreamObserver<RangeStreamResponse> {
  private final CompletableFuture<RpcResult> response = new CompletableFuture<>();
  private final RangeResponse.Builder merged = RangeResponse.newBuilder();

  CompletableFuture<RpcResult> result() {
    return response;
  }

  @Override
  public void onNext(RangeStreamResponse chunk) {
    merged.mergeFrom(chunk.getRangeResponse());
  }

  @Override
  public void onError(Throwable cause) {
    response.complete(RpcResult.failed(cause));
  }

  @Override
  public void onCompleted() {
    response.complete(new RpcResult.Success(merged.build()));
  }
}
