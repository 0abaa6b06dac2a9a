package io.kvorum.e2e.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.mvcc.KeyValue;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// What `e2e/src/test/releases/write` has put into each of its stores.
enum ReleasedStore {
  /// The store of `write_store`.
  WRITTEN {
    @Override
    List<String> rootFlags() {
      return List.of("--user=root:secret");
    }

    @Override
    void assertServedBy(ServerProcess server) {
      try (RpcClient root = connect(server, "root");
          RpcClient reader = connect(server, "reader")) {
        String green = "app/color@3=green";
        String large = "app/large@4=" + "0".repeat(5_000);
        String deleted = "app/deleted@5=x";
        String leased = "app/leased@6=x";
        assertThat(describe(reader, 0)).containsExactly("app/color@8=blue", large, leased);
        assertThat(describe(reader, 7)).containsExactly(green, large, leased);
        assertThat(describe(reader, 6)).containsExactly(green, deleted, large, leased);
        assertThat(describe(reader, 5)).containsExactly(green, deleted, large);
        assertThat(describe(reader, 4)).containsExactly(green, large);
        assertThat(describe(reader, 3)).containsExactly(green);
        assertThatThrownBy(() -> describe(reader, 2)).hasMessageContaining("compacted");
        assertThatThrownBy(() -> reader.kv().delete(Delete.of("app/color")).join())
            .hasMessageContaining("permission denied");

        long lease = root.kv().get(Get.of("app/leased")).join().getKvs(0).getLease();
        var _ = root.lease().revoke(lease).join();
        assertThat(describe(root, 9)).containsExactly("app/color@8=blue", large);
      }
    }
  },

  /// The store of `write_restored_store`, which was restored at revision 4.
  RESTORED {
    @Override
    List<String> rootFlags() {
      return List.of();
    }

    @Override
    void assertServedBy(ServerProcess server) {
      try (RpcClient client = builder(server).build()) {
        var leases = client.lease().list().join().getLeasesList();
        assertThat(leases).hasSize(1);
        Model model = new Model(leases.getFirst().getID());

        model.put(2, 0, 29);
        model.put(3, 20, 39);
        assertThatThrownBy(() -> read(client, "key/", 3)).hasMessageContaining("compacted");
        model.put(4, 38, 41);
        model.assertServedAt(client, 4);
        model.put(5, 5, 14);
        model.assertServedAt(client, 5);
        model.keys.subMap(14, 18).clear();
        model.assertServedAt(client, 6);
        model.put(7, 17, 21);
        model.assertServedAt(client, 7);

        assertThat(client.lease().revoke(model.lease).join().getHeader().getRevision())
            .isEqualTo(8);
        model.keys.values().removeIf(kv -> kv.getLease() != 0);
        model.assertServedAt(client, 8);
      }
    }
  };

  /// Returns the flags with which etcdctl may save a backup.
  abstract List<String> rootFlags();

  /// Checks every revision that the store has kept, and then revokes its lease.
  abstract void assertServedBy(ServerProcess server);

  private static RpcClient.Builder builder(ServerProcess server) {
    return RpcClient.builder(server.endpoint()).callTimeout(Duration.ofMinutes(1));
  }

  private static RpcClient connect(ServerProcess server, String user) {
    return builder(server).credentials(user, "secret").allowPlaintextCredentials().build();
  }

  private static List<KeyValue> read(RpcClient client, String prefix, long revision) {
    return client.kv().get(Get.prefix(prefix).revision(revision)).join().getKvsList();
  }

  private static List<String> describe(RpcClient client, long revision) {
    return read(client, "app/", revision).stream()
        .map(kv ->
            "%s@%d=%s"
                .formatted(
                    kv.getKey().toStringUtf8(), kv.getModRevision(), kv.getValue().toStringUtf8()))
        .toList();
  }

  /// The keys that the script's `put_keys` writes, by their number.
  private static final class Model {
    private static final List<Integer> VALUE_BYTES = List.of(8, 2047, 2048, 2049, 5000);

    private final NavigableMap<Integer, KeyValue> keys = new TreeMap<>();
    private final long lease;

    Model(long lease) {
      this.lease = lease;
    }

    void put(long revision, int first, int last) {
      for (int key = first; key <= last; key++) {
        KeyValue old =
            keys.getOrDefault(key, KeyValue.newBuilder().setCreateRevision(revision).build());
        String value = Long.toString(revision * 100 + key);
        String padding = "0".repeat(VALUE_BYTES.get(key % VALUE_BYTES.size()) - value.length());
        keys.put(
            key,
            old.toBuilder()
                .setKey(ByteString.copyFromUtf8("key/%02d".formatted(key)))
                .setValue(ByteString.copyFromUtf8(padding + value))
                .setModRevision(revision)
                .setVersion(old.getVersion() + 1)
                .setLease(key % 3 == 0 ? lease : 0)
                .build());
      }
    }

    void assertServedAt(RpcClient client, long revision) {
      assertThat(read(client, "key/", revision))
          .as("revision %d", revision)
          .containsExactlyElementsOf(keys.values());
    }
  }
}
