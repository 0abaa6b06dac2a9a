package io.kvorum.server.http;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.replica.data.DiskMonitor;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.pipeline.GrpcErrors;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Implements the health probes against the member's local state.
///
/// @param unavailability supplies any other reason why the member cannot serve clients
public record MemberProbes(
    MvccStore store,
    ServingState servingState,
    Supplier<Alarms> activeAlarms,
    LinearizableReads reads,
    DiskMonitor disk,
    Supplier<Optional<String>> unavailability)
    implements HealthProbes {
  private static final RangeQuery PROBE_QUERY =
      RangeQuery.all(KeyRange.of(ByteString.copyFromUtf8("health"), ByteString.EMPTY))
          .withProjection(Projection.KEYS_ONLY);

  @Override
  public List<String> alarms() {
    return activeAlarms.get().all().stream().map(alarm -> alarm.getAlarm().name()).toList();
  }

  @Override
  public boolean hasLeader() {
    return servingState.hasLeader();
  }

  @Override
  public boolean isLearner() {
    return servingState.isLearner();
  }

  @Override
  public Optional<String> checkDiskReadiness() {
    return disk.checkReadiness();
  }

  @Override
  public Optional<String> checkDiskLiveness() {
    return disk.checkLiveness();
  }

  @Override
  public void checkSerializableRead(Consumer<Optional<String>> callback) {
    try (ReadTxn txn = store.read()) {
      txn.range(PROBE_QUERY, 0);
      callback.accept(Optional.empty());
    } catch (StorageException | IllegalStateException e) {
      callback.accept(Optional.of(String.valueOf(e.getMessage())));
    }
  }

  @Override
  public void checkLinearizableRead(Consumer<Optional<String>> callback) {
    Optional<String> obstacle = disk.checkReadiness().or(unavailability);
    if (obstacle.isPresent()) {
      callback.accept(obstacle); // the read would block past the probe timeout
      return;
    }
    reads.whenReady(
        Runnable::run,
        new LinearizableReads.Callback() {
          @Override
          public void onReadReady() {
            checkSerializableRead(callback);
          }

          @Override
          public void onFailure(ReadFailure failure) {
            callback.accept(Optional.ofNullable(GrpcErrors.toStatus(failure).getDescription()));
          }
        });
  }
}
