package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Deletes and compacts keys that together exceed the server's heap (decision 9).
@Tag("full")
class LongKeysIT {
  private static final int KEYS = 60;
  private static final ByteString PADDING = ByteString.copyFromUtf8("k".repeat(1_400_000));
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  @TempDir private Path directory;
  private ServerProcess server;
  private ManagedChannel channel;

  /// The long election timeout lengthens the request timeout, for slow machines.
  @BeforeEach
  void start() throws IOException {
    server =
        ServerProcess.kvorum(
            directory,
            Map.of("_JAVA_OPTIONS", "-Xmx64m -XX:NewSize=8m -XX:MaxNewSize=16m"),
            "--max-key-bytes=1500000",
            "--election-timeout=50000");
    channel = server.newChannel();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
  }

  @Test
  void deletedLongKeys_compacted_memberSurvives() throws IOException {
    for (int i = 0; i < KEYS; i++) {
      put(longKey(i), 0);
      kv().deleteRange(DeleteRangeRequest.newBuilder().setKey(longKey(i)).build());
    }

    compactAndRestart();

    assertThat(countKeys()).isOne();
  }

  @Test
  void leaseWithNonadjacentLongKeys_revoked_memberSurvives() throws IOException {
    grant(1);
    for (int i = 0; i < KEYS; i++) {
      put(shortKey(i), 0);
      put(longKey(i), 1);
    }

    LeaseGrpc.newBlockingStub(channel)
        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build());
    compactAndRestart();

    assertThat(countKeys()).isEqualTo(KEYS + 1);
  }

  @Test
  void longKeysOfDifferentLeases_deletedAsARange_memberSurvives() throws IOException {
    for (int i = 0; i < KEYS; i++) {
      grant(i + 1);
      put(longKey(i), i + 1);
    }

    kv().deleteRange(DeleteRangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build());
    compactAndRestart();

    assertThat(countKeys()).isOne();
  }

  /// Puts one more key, so that all deletes are below the compacted revision.
  private void compactAndRestart() throws IOException {
    long revision = put(ByteString.copyFromUtf8("last"), 0);
    MaintenanceGrpc.newBlockingStub(channel).hashKV(HashKVRequest.getDefaultInstance());
    kv().compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    channel.shutdownNow();
    server.kill();
    server = server.restart();
    channel = server.newChannel();
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel);
  }

  private void grant(long lease) {
    LeaseGrpc.newBlockingStub(channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(3_600).build());
  }

  private long put(ByteString key, long lease) {
    return kv().put(PutRequest.newBuilder().setKey(key).setLease(lease).build())
        .getHeader()
        .getRevision();
  }

  private long countKeys() {
    return kv().range(
            RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setCountOnly(true).build())
        .getCount();
  }

  private static ByteString shortKey(int index) {
    return ByteString.copyFromUtf8("%03d".formatted(index));
  }

  private static ByteString longKey(int index) {
    return shortKey(index).concat(PADDING);
  }
}
