package io.kvorum.e2e.nemesis;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.Session;
import io.kvorum.e2e.nemesis.LockChecker.HeldLock;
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
  Optional<HeldLock> acquire() throws InterruptedException;

  /// Acquires the lock with the Java client's recipe. Starts a new session when the previous one
  /// has expired.
  final class SessionBased implements LockClient {
    private final String name;
    private final RpcClient client;
    private @Nullable Session session; // null before the first session

    SessionBased(String name, RpcClient client) {
      this.name = name;
      this.client = client;
    }

    @Override
    public Optional<HeldLock> acquire() throws InterruptedException {
      try {
        Session current = session;
        if (current == null || !current.isAlive()) {
          current = Session.open(client, TTL).join();
          session = current;
        }
        LockHandle lockHandle = await(current.lock(NAME));
        return Optional.of(
            new HeldLock(name, lockHandle.fencingToken(), lockHandle::isHeld, lockHandle::close));
      } catch (CompletionException | ExecutionException _) {
        return Optional.empty();
      }
    }

    private static LockHandle await(CompletableFuture<LockHandle> pending)
        throws InterruptedException, ExecutionException {
      try {
        return pending.get();
      } catch (InterruptedException e) {
        pending.cancel(false); // leaves the queue
        throw e;
      }
    }
  }

  /// Acquires the lock through the `v3lockpb.Lock` service of any member. A failed call is retried
  /// with the same lease as long as that lease is alive.
  final class ServiceBased implements LockClient {
    private static final int RPC_TIMEOUT_SECONDS = 20;

    private final String name;
    private final RpcClient client;
    private final List<ManagedChannel> members;
    private final SplittableRandom random;
    private @Nullable KeepAlive lease; // null if a new one is needed

    ServiceBased(
        String name, RpcClient client, List<ManagedChannel> members, SplittableRandom random) {
      this.name = name;
      this.client = client;
      this.members = members;
      this.random = random;
    }

    @Override
    public Optional<HeldLock> acquire() {
      try {
        KeepAlive current = lease;
        if (current == null || !isAlive(current)) {
          current = client.lease().grantAndKeepAlive(TTL).join();
          lease = current;
        }
        LockResponse held =
            LockGrpc.newBlockingStub(members.get(random.nextInt(members.size())))
                .withDeadlineAfter(RPC_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .lock(
                    LockRequest.newBuilder()
                        .setName(ByteString.copyFromUtf8(NAME))
                        .setLease(current.id())
                        .build());
        RequestRange key = RequestRange.key(held.getKey());
        Optional<KeyValue> pair =
            client.kv().get(Get.of(key)).join().getKvsList().stream().findFirst();
        KeepAlive own = current;
        return pair.map(found ->
            new HeldLock(name, found.getCreateRevision(), () -> isAlive(own), () -> unlock(key)));
      } catch (StatusRuntimeException | CompletionException _) {
        return Optional.empty();
      }
    }

    private static boolean isAlive(KeepAlive lease) {
      return lease.remaining().compareTo(Duration.ZERO) > 0;
    }

    /// Deletes the key. If the outcome is unknown, also abandons the lease.
    private void unlock(RequestRange key) {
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
