package io.kvorum.replica;

import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import java.util.ArrayList;
import java.util.List;

/// Records the outcomes of lease requests.
public final class RecordingLeaseCallback<T> implements Lessor.Callback<T> {
  /// Responses and failures, in order.
  public final List<Object> all = new ArrayList<>();

  @Override
  public void onSuccess(T response) {
    all.add(response);
  }

  @Override
  public void onFailure(LeaseFailure failure) {
    all.add(failure);
  }
}
