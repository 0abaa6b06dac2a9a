package io.kvorum.replica.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.rocks.FlushGate;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.StandbyStep;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ApplyAheadFilterTest {
  private static final LogCommand.Builder PUT =
      LogCommand.newBuilder().setPut(PutRequest.getDefaultInstance());

  private final FlushGate gate = new FlushGate();
  private final List<Entry> applied = new ArrayList<>();
  private final ApplyAheadFilter filter = new ApplyAheadFilter(gate, applied::addAll);

  static List<LogCommand.Builder> commandsThatWait() {
    return List.of(
        LogCommand.newBuilder().setAuthChange(AuthChange.getDefaultInstance()),
        LogCommand.newBuilder().setStandbyStep(StandbyStep.getDefaultInstance()),
        LogCommand.newBuilder().setPurge(PurgeRequest.getDefaultInstance()));
  }

  private static Entry entry(long index, LogCommand.Builder command) {
    return new Entry(new EntryId(1, index), EntryKind.NORMAL, command.build().toByteString());
  }

  @ParameterizedTest
  @MethodSource("commandsThatWait")
  void commandBetweenPuts_committedBeforeItIsSynced_holdsTheLaterOne(LogCommand.Builder command) {
    filter.onCommitted(List.of(entry(1, PUT), entry(2, command)));
    filter.onCommitted(List.of(entry(3, PUT)));
    filter.onLogDurable(1);
    assertThat(applied).extracting(Entry::index).containsExactly(1L);

    filter.onLogDurable(2);

    assertThat(applied).extracting(Entry::index).containsExactly(1L, 2L, 3L);
    gate.onLogStopped();
    assertThat(gate.await()).as("whether a flush may include the third").isFalse();
  }
}
