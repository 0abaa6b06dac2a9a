package io.kvorum.admin.inspect;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.admin.AdminFeature;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.LockInfo;
import io.kvorum.proto.admin.LockQueue;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.proto.admin.QueueEntry;
import io.kvorum.proto.admin.QueueEntry.State;
import io.kvorum.server.pipeline.ApiServerFixture;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Lets sessions join and leave random queues, and compares what `Locks` reports with a list for
/// each queue, whose first elements are the holders.
class QueueModelIT {
  private static final int ROUNDS = 12;
  private static final int STEPS = 60;
  private static final List<Long> LEASES =
      List.of(0x694d71ddacfda227L, 0x1694d71ddacfL, -0x3c4d71ddacfda201L);

  private enum Kind {
    LOCK,
    ELECTION,
    NUMBERED_ELECTION,
    SEMAPHORE,
    DURABLE_SEMAPHORE,
    MIXED_SEMAPHORE
  }

  private record Contender(String key, String value, boolean isDurable, boolean isDetached) {}

  private record Queue(String prefix, Kind kind, int permits, List<Contender> contenders) {
    /// Without a permit or an ordinary contender, the keys look like those of several semaphores.
    boolean isRecognizable() {
      return contenders.stream().anyMatch(it -> !it.isDurable() || it.isDetached());
    }
  }

  private final long seed = Long.getLong("kvorum.seed", 126);
  private final Random random = new Random(seed);
  private ApiServerFixture fixture;
  private int serial;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    fixture =
        ApiServerFixture.serving(
            directory.resolve("db"), new AdminFeature().rpcs(), InspectorService::new);
    fixture.apply(batch -> LEASES.forEach(id -> batch.putLease(new LeaseRecord(id, 60, 0, 1))));
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void randomQueues_listedInPages_haveTheHoldersAndWaitersOfTheModel() {
    for (int round = 0; round < ROUNDS; round++) {
      fixture.write(txn -> txn.deleteRange(KeyRange.all()));
      List<Queue> queues = new ArrayList<>();
      for (Kind kind : Kind.values()) {
        String directory = List.of("", "/", "/app/").get(random.nextInt(3));
        int permits = kind.name().endsWith("SEMAPHORE") ? 1 + random.nextInt(3) : 1;
        queues.add(new Queue(directory + kind + "/", kind, permits, new ArrayList<>()));
      }
      for (int step = 1; step <= STEPS; step++) {
        change(queues.get(random.nextInt(queues.size())));
        if (step % 15 == 0) {
          verify(queues, "seed %d, round %d, step %d: %s".formatted(seed, round, step, queues));
        }
      }
    }
  }

  private void change(Queue queue) {
    List<Contender> contenders = queue.contenders();
    if (contenders.isEmpty() || random.nextInt(4) > 0) {
      join(queue);
    } else {
      Contender gone = contenders.remove(random.nextInt(contenders.size()));
      fixture.write(txn -> txn.deleteRange(KeyRange.single(copyFromUtf8(gone.key()))));
    }
    for (int i = 0; i < Math.min(queue.permits(), contenders.size()); i++) {
      Contender holder = contenders.get(i);
      if (holder.isDurable() && !holder.isDetached() && random.nextBoolean()) {
        fixture.put(holder.key(), holder.value());
        contenders.set(i, new Contender(holder.key(), holder.value(), true, true));
      }
    }
  }

  private void join(Queue queue) {
    serial++;
    long lease = LEASES.get(random.nextInt(LEASES.size()));
    boolean isDurable =
        queue.kind() == Kind.DURABLE_SEMAPHORE
            || (queue.kind() == Kind.MIXED_SEMAPHORE && random.nextBoolean());
    String plain =
        queue.prefix() + (isDurable ? "replica-" + serial + "/" : "") + Long.toString(lease, 16);
    boolean isTaken = queue.contenders().stream().anyMatch(it -> it.key().equals(plain));
    String key = isTaken ? plain + "-" + serial : plain;
    String value =
        switch (queue.kind()) {
          case LOCK -> "";
          case ELECTION -> "node-" + serial;
          case NUMBERED_ELECTION -> Integer.toString(serial);
          case SEMAPHORE, DURABLE_SEMAPHORE, MIXED_SEMAPHORE -> Integer.toString(queue.permits());
        };
    fixture.write(txn -> txn.put(copyFromUtf8(key), copyFromUtf8(value), lease));
    queue.contenders().add(new Contender(key, value, isDurable, false));
  }

  private void verify(List<Queue> queues, String context) {
    List<LockQueue> reported = listAll();
    assertThat(reported.stream().flatMap(queue -> keys(queue).stream()))
        .as(context)
        .containsExactlyInAnyOrderElementsOf(
            queues.stream().flatMap(it -> it.contenders().stream()).map(Contender::key).toList());
    Map<String, QueueEntry> entries = new TreeMap<>();
    reported.forEach(queue ->
        queue.getEntriesList().forEach(entry -> entries.put(entry.getKey().toStringUtf8(), entry)));

    for (Queue queue : queues) {
      List<Contender> contenders = queue.contenders();
      for (int i = 0; i < contenders.size(); i++) {
        QueueEntry entry = requireNonNull(entries.get(contenders.get(i).key()));
        assertThat(entry.getState()).as(context).isIn(allowedStates(queue, i));
        if (entry.getState() == State.WAITING) {
          assertThat(entry.getPosition()).as(context).isEqualTo(i + 1L - queue.permits());
        }
      }
      if (queue.isRecognizable()) {
        assertThat(reported)
            .as(context)
            .filteredOn(it -> it.getPrefix().toStringUtf8().equals(queue.prefix()))
            .singleElement()
            .satisfies(it -> {
              assertThat(keys(it)).isEqualTo(contenders.stream().map(Contender::key).toList());
              assertThat(it.getHolders()).isEqualTo(Math.min(queue.permits(), contenders.size()));
              assertThat(it.getHolders() + it.getWaiters()).isEqualTo(contenders.size());
            });
      }
    }
  }

  /// A state can be uncertain only where the keys are ambiguous.
  private static List<State> allowedStates(Queue queue, int index) {
    List<Contender> contenders = queue.contenders();
    if (index >= queue.permits()) {
      return List.of(queue.isRecognizable() ? State.WAITING : State.HOLDER_OR_WAITER);
    } else if (contenders.stream().anyMatch(Contender::isDurable)) {
      return List.of(State.HOLDER);
    } else if (index > 0) {
      return List.of(State.HOLDER_IF_SEMAPHORE);
    }
    return contenders.size() == 1 && contenders.getFirst().value().matches("\\d+")
        ? List.of(State.HOLDER, State.HOLDER_OR_WAITER)
        : List.of(State.HOLDER);
  }

  private static List<String> keys(LockQueue queue) {
    return queue.getEntriesList().stream().map(entry -> entry.getKey().toStringUtf8()).toList();
  }

  private List<LockQueue> listAll() {
    var admin = AdminGrpc.newBlockingStub(fixture.channel());
    List<LockQueue> queues = new ArrayList<>();
    LocksRequest.Builder request =
        LocksRequest.newBuilder().setFindOrphans(true).setLimit(1L + random.nextInt(6));
    do {
      LocksResponse page = admin.locks(request.build());
      for (LockInfo lock : page.getLocksList()) {
        queues.add(
            admin.locks(LocksRequest.newBuilder().setQueue(lock.getPrefix()).build()).getQueue());
      }
      request.setStart(page.getNext());
    } while (!request.getStart().isEmpty());
    return queues;
  }
}
