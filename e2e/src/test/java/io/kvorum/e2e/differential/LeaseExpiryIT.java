package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Expired leases must delete their keys as in etcd: one revision per lease, keys in ascending
/// order, shorter lease first. Keys since attached to another lease must remain (spec/api.md §3.4).
@Tag("full")
class LeaseExpiryIT {
  private static final long SHORT_SECONDS = 1;
  private static final long LONGER_SECONDS = 4;

  @BeforeEach
  void requireEtcd() {
    OptionalProgram.ETCD.require();
  }

  @ParameterizedTest
  @EnumSource
  void twoLeases_expire_deleteTheirKeysAsInEtcd(LeaseScript.IdAssignment idAssignment)
      throws Exception {
    try (ServerPair pair = ServerPair.startWithShortLeases()) {
      LockStep servers = new LockStep(pair, "lease expiry, ids " + idAssignment);
      boolean serverAssigned = idAssignment == LeaseScript.IdAssignment.BY_SERVER;
      long shorter = serverAssigned ? LeaseAliases.FIRST : -7;
      long longer = serverAssigned ? LeaseAliases.FIRST + 1 : 8;
      grant(servers, serverAssigned ? 0 : longer, serverAssigned ? SHORT_SECONDS : LONGER_SECONDS);
      grant(servers, serverAssigned ? 0 : shorter, serverAssigned ? LONGER_SECONDS : SHORT_SECONDS);
      put(servers, "b", shorter);
      put(servers, "a", shorter);
      put(servers, "moved", shorter);
      put(servers, "moved", longer);
      put(servers, "detached", longer);
      long lastPut = put(servers, "detached", 0);

      servers.syncWatchesAt(lastPut + 2); // one revision for each lease

      for (long lease : new long[] {shorter, longer}) {
        servers.exchange(
            new Command.LeaseTimeToLive(
                LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build()));
        servers.exchange(
            new Command.LeaseKeepAlive(LeaseKeepAliveRequest.newBuilder().setID(lease).build()));
        servers.exchange(
            new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build()));
      }
      servers.exchange(new Command.LeaseLeases(LeaseLeasesRequest.getDefaultInstance()));
      servers.exchange(
          new Command.Range(
              RangeRequest.newBuilder().setKey(Keys.ZERO).setRangeEnd(Keys.ZERO).build()));
      assertThat(servers.outcomeCounts().of("LeaseRevoke: etcdserver: requested lease not found"))
          .isEqualTo(2);
    }
  }

  private static void grant(LockStep servers, long id, long ttlSeconds) throws Exception {
    servers.exchange(
        new Command.LeaseGrant(
            LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build()));
  }

  private static long put(LockStep servers, String key, long lease) throws Exception {
    RpcResult rpcResult =
        servers
            .exchange(
                new Command.Put(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setLease(lease)
                        .build()))
            .orElseThrow();
    return ((PutResponse) ((RpcResult.Success) rpcResult).message()).getHeader().getRevision();
  }
}
