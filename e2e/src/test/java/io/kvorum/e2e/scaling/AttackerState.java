package io.kvorum.e2e.scaling;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.e2e.Polling.await;

import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchCancelRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// What can accumulate in a member, and be used to make its requests expensive. All names and IDs
/// have colliding hash codes.
///
/// The states are laid out so that the sample requests run into them. Those use the name and the
/// key "a", the range from there to "z", and the ID 2.
enum AttackerState {
  /// Idle watchers on the attacker's long-lived stream, half on keys and half on ranges.
  WATCHERS(true) {
    @Override
    AutoCloseable build(Target target, int size) {
      Client.Call stream = target.watchStream();
      for (int i = 0; i < 2 * size; i++) {
        var watcher =
            WatchCreateRequest.newBuilder()
                .setWatchId(Collisions.id(i))
                .setKey(Collisions.key("w/", i));
        if (i % 2 == 0) {
          watcher.setRangeEnd(copyFromUtf8("w0"));
        }
        stream.send(WatchRequest.newBuilder().setCreateRequest(watcher));
      }
      awaitResponses(stream, 2 * size);
      return () -> {
        for (int i = 0; i < 2 * size; i++) {
          var cancel = WatchCancelRequest.newBuilder().setWatchId(Collisions.id(i));
          stream.send(WatchRequest.newBuilder().setCancelRequest(cancel));
        }
        target.drainWatchStream();
      };
    }
  },

  /// A few watchers whose ranges have very long ends that are nearly equal.
  LONG_RANGES(false) {
    @Override
    AutoCloseable build(Target target, int size) {
      Client.Call stream = target.attacker().start(WatchGrpc.getWatchMethod());
      for (int i = 0; i < 16; i++) {
        var watcher =
            WatchCreateRequest.newBuilder()
                .setKey(copyFromUtf8("b" + i))
                .setRangeEnd(copyFromUtf8("z".repeat(512 * size) + i));
        stream.send(WatchRequest.newBuilder().setCreateRequest(watcher)).next();
      }
      return stream::cancel;
    }
  },

  /// Watch streams on the attacker's connection, which start at a large revision in the past.
  STREAMS(false) {
    @Override
    AutoCloseable build(Target target, int size) {
      long revision = target.writeLargeRevision();
      List<Client.Call> streams = new ArrayList<>();
      for (int i = 0; i < size; i++) {
        var watcher =
            WatchCreateRequest.newBuilder()
                .setKey(Collisions.key("s/", i))
                .setStartRevision(revision);
        streams.add(
            target
                .attacker()
                .start(WatchGrpc.getWatchMethod())
                .send(WatchRequest.newBuilder().setCreateRequest(watcher)));
      }
      streams.forEach(Client.Call::next);
      target.awaitSyncedWatchers();
      return () -> streams.forEach(Client.Call::cancel);
    }
  },

  /// Connections of the attacker, with one idle stream each.
  CONNECTIONS(false) {
    @Override
    AutoCloseable build(Target target, int size) throws IOException {
      List<RawConnection> connections = new ArrayList<>();
      for (int i = 0; i < size; i++) {
        connections.add(new RawConnection(target.attacker()).withStreams(1));
      }
      return () -> {
        for (RawConnection connection : connections) {
          connection.close();
        }
      };
    }
  },

  LEASES(true) {
    @Override
    AutoCloseable build(Target target, int size) {
      Client attacker = target.attacker();
      attacker.callAll(LeaseGrpc.getLeaseGrantMethod(), size, i -> grant(Collisions.id(i)));
      return () ->
          attacker.callAll(LeaseGrpc.getLeaseRevokeMethod(), size, i -> revoke(Collisions.id(i)));
    }
  },

  /// Keys on two leases. The attacker can write all those of [Target#WRITABLE_LEASE], and all but
  /// the last of lease 2.
  KEYS(true) {
    @Override
    AutoCloseable build(Target target, int size) {
      Client root = target.root();
      for (long lease : List.of(2L, Target.WRITABLE_LEASE)) {
        root.call(LeaseGrpc.getLeaseGrantMethod(), grant(lease));
        target
            .attacker()
            .callAll(
                KVGrpc.getPutMethod(),
                size,
                i ->
                    PutRequest.newBuilder()
                        .setKey(Collisions.key("a-" + lease, i))
                        .setLease(lease));
      }
      root.call(
          KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(copyFromUtf8("y")).setLease(2));
      return () -> {
        root.call(LeaseGrpc.getLeaseRevokeMethod(), revoke(2));
        target.attacker().call(LeaseGrpc.getLeaseRevokeMethod(), revoke(Target.WRITABLE_LEASE));
      };
    }
  },

  /// The holder of the lock "a", and calls that wait for it, each with a lease from [#LEASES].
  LOCK_WAITERS(false) {
    @Override
    AutoCloseable build(Target target, int size) {
      List<Client.Call> waiters = new ArrayList<>();
      for (int i = 0; i < size; i++) {
        var request =
            LockRequest.newBuilder().setName(copyFromUtf8("a")).setLease(Collisions.id(i));
        waiters.add(target.attacker().start(LockGrpc.getLockMethod()).sendLast(request));
        if (i == 0) {
          waiters.getFirst().awaitOk();
        }
      }
      awaitQueueLength(target, size);
      return () -> {
        waiters.reversed().forEach(Client.Call::cancel);
        awaitQueueLength(target, 1);
      };
    }
  },

  /// Calls that observe the holder of that lock as the leader of an election.
  OBSERVERS(false) {
    @Override
    AutoCloseable build(Target target, int size) {
      List<Client.Call> observers = new ArrayList<>();
      for (int i = 0; i < size; i++) {
        var request = LeaderRequest.newBuilder().setName(copyFromUtf8("a"));
        observers.add(target.attacker().start(ElectionGrpc.getObserveMethod()).sendLast(request));
      }
      observers.forEach(Client.Call::next);
      return () -> observers.forEach(Client.Call::cancel);
    }
  },

  /// The attacker's tokens. They cannot be given back, so the second size adds to the first.
  TOKENS(false) {
    @Override
    AutoCloseable build(Target target, int size) {
      target.attacker().callAll(AuthGrpc.getAuthenticateMethod(), size, _ -> Target.login("a"));
      return () -> {};
    }
  };

  private static final long TTL_SECONDS = 86_400;

  /// Whether a test can afford tens of thousands of these.
  final boolean isCheap;

  AttackerState(boolean isCheap) {
    this.isCheap = isCheap;
  }

  /// Builds the state on top of the preceding ones, and returns the action that removes it again.
  abstract AutoCloseable build(Target target, int size) throws IOException;

  private static LeaseGrantRequest.Builder grant(long id) {
    return LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS);
  }

  private static LeaseRevokeRequest.Builder revoke(long id) {
    return LeaseRevokeRequest.newBuilder().setID(id);
  }

  private static void awaitResponses(Client.Call call, int count) {
    for (int i = 0; i < count; i++) {
      call.next();
    }
  }

  private static void awaitQueueLength(Target target, int length) {
    var queue =
        RangeRequest.newBuilder()
            .setKey(copyFromUtf8("a/"))
            .setRangeEnd(copyFromUtf8("a0"))
            .setCountOnly(true);
    await("the queue has %d keys".formatted(length))
        .until(() -> target.root().call(KVGrpc.getRangeMethod(), queue).getCount() == length);
  }
}
