package io.kvorum.e2e.nemesis;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Client;
import io.kvorum.client.Delete;
import io.kvorum.client.Get;
import io.kvorum.client.KeepAlive;
import io.kvorum.client.KeyRange;
import io.kvorum.client.coordination.Hold;
import io.kvorum.client.coordination.Session;
import io.kvorum.e2e.nemesis.LockReferee.Taken;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A client that acquires the lock `shared`. Not thread-safe.
interface LockClient {
  String NAME = "shared";

  /// Short, so that faults make some leases expire.
  Duration TTL = Duration.ofSeconds(5);

  /// Waits for the lock. Returns empty on failure, in which case the caller should retry.
  Optional<Taken> take() throws InterruptedException;

  /// Acquires the lock with the Java client's recipe. Starts a new session when the previous one
  /// has expired.
  final class WithSession implements LockClient {
    private final String name;
    private final Client client;
    private @Nullable Session session; // null before the first session

    WithSession(String name, Client client) {
      this.name = name;
      this.client = client;
    }

    @Override
    public Optional<Taken> take() throws InterruptedException {
      try {
        Session current = session;
        if (current == null || !current.isAlive()) {
          current = Session.open(client, TTL).join();
          session = current;
        }
        Hold hold = await(current.lock(NAME));
        return Optional.of(new Taken(name, hold.token(), hold::isHeld, hold::close));
      } catch (CompletionException | ExecutionException _) {
        return Optional.empty();
      }
    }

    private static Hold await(CompletableFuture<Hold> turn)
        throws InterruptedException, ExecutionException {
      try {
        return turn.get();
      } catch (InterruptedException e) {
        turn.cancel(false); // leaves the queue
        throw e;
      }
    }
  }

  /// Acquires the lock through the `v3lockpb.Lock` service of any member. A failed call is retried
  /// with the same lease as long as that lease is alive.
  final class WithService implements LockClient {
    private static final int ANSWER_SECONDS = 20;

    private final String name;
    private final Client client;
    private final List<ManagedChannel> members;
    private final SplittableRandom random;
    private @Nullable KeepAlive lease; // null if a new one is needed

    WithService(String name, Client client, List<ManagedChannel> members, SplittableRandom random) {
      this.name = name;
      this.client = client;
      this.members = members;
      this.random = random;
    }

    @Override
    public Optional<Taken> take() {
      try {
        KeepAlive current = lease;
        if (current == null || !isAlive(current)) {
          current = client.lease().grantAndKeepAlive(TTL).join();
          lease = current;
        }
        LockResponse held =
            LockGrpc.newBlockingStub(members.get(random.nextInt(members.size())))
                .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
                .lock(
                    LockRequest.newBuilder()
                        .setName(ByteString.copyFromUtf8(NAME))
                        .setLease(current.id())
                        .build());
        KeyRange key = KeyRange.key(held.getKey());
        Optional<KeyValue> pair =
            client.kv().get(Get.of(key)).join().getKvsList().stream().findFirst();
        KeepAlive own = current;
        return pair.map(
            found ->
                new Taken(name, found.getCreateRevision(), () -> isAlive(own), () -> leave(key)));
      } catch (StatusRuntimeException | CompletionException _) {
        return Optional.empty();
      }
    }

    private static boolean isAlive(KeepAlive lease) {
      return lease.remaining().compareTo(Duration.ZERO) > 0;
    }

    /// Deletes the key. If the outcome is unknown, also abandons the lease.
    private void leave(KeyRange key) {
      try {
        var _ = client.kv().delete(Delete.of(key)).join();
      } catch (CompletionException _) {
        KeepAlive current = lease;
        if (current != null) {
          current.close();
        }
        lease = null;
      }
    }
  }
}
