package io.kvorum.replica.peer;

import java.util.ArrayList;
import java.util.List;

/// Records the responses and failures of peer requests.
final class RecordingRpcCallback<RespT> implements PeerRpc.Callback<RespT> {
  final List<Object> all = new ArrayList<>();

  @Override
  public void onResponse(RespT response) {
    all.add(response);
  }

  @Override
  public void onFailure(CallFailure failure) {
    all.add(failure);
  }
}
