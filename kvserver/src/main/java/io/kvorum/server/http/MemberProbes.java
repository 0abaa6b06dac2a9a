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
import io.kvorum.server.rpc.GrpcErrors;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Implements the health probes against the member's local state.
public record MemberProbes(
    MvccStore store,
    ServingState standing,
    Supplier<Alarms> activeAlarms,
    LinearizableReads reads,
    DiskMonitor disk)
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
    return standing.hasLeader();
  }

  @Override
  public boolean isLearner() {
    return standing.isLearner();
  }

  @Override
  public Optional<String> checkDiskReadiness() {
    return disk.readinessProblem();
  }

  @Override
  public Optional<String> checkDiskLiveness() {
    return disk.livenessProblem();
  }

  @Override
  public void checkSerializableRead(Consumer<Optional<String>> outcome) {
    try (ReadTxn txn = store.read()) {
      txn.range(PROBE_QUERY, 0);
      outcome.accept(Optional.empty());
    } catch (StorageException | IllegalStateException e) {
      outcome.accept(Optional.of(String.valueOf(e.getMessage())));
    }
  }

  @Override
  public void checkLinearizableRead(Consumer<Optional<String>> outcome) {
    Optional<String> stall = disk.readinessProblem();
    if (stall.isPresent()) {
      outcome.accept(stall); // the read would block past the probe timeout
      return;
    }
    reads.whenReady(
        Runnable::run,
        new LinearizableReads.Callback() {
          @Override
          public void ready() {
            checkSerializableRead(outcome);
          }

          @Override
          public void onFailure(ReadFailure failure) {
            outcome.accept(Optional.ofNullable(GrpcErrors.statusOf(failure).getDescription()));
          }
        });
  }
}
