package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A history that exceeds the response size limit must be fragmented for watchers that enable
/// fragments, and sent as one response to the others (spec/api.md §3.3 Fragment).
@Tag("full")
class WatchFragmentationIT {
  private static final int REVISIONS = 8;
  private static final int KEYS_PER_REVISION = 3;
  private static final int VALUE_BYTES = 450_000;

  @BeforeEach
  void requireEtcd() {
    OptionalProgram.ETCD.require();
  }

  @Test
  void largeHistory_watchedWithAndWithoutFragments_matchesEtcd() throws Exception {
    try (ServerPair pair = ServerPair.start()) {
      LockStep servers = new LockStep(pair, "fragments");
      for (int i = 0; i < REVISIONS; i++) {
        servers.exchange(new Command.Txn(largeTxn(i)));
      }
      servers.syncWatches();
      servers.exchange(new Command.WatchReopen(0));

      servers.exchange(watchFromStart(1, true));
      servers.exchange(watchFromStart(2, false));
      servers.syncWatches();

      for (ServerDriver serverDriver : new ServerDriver[] {pair.reference(), pair.subject()}) {
        WatchStream stream = serverDriver.watches().stream(0).orElseThrow();
        assertThat(stream.watcher(1).fragments())
            .as("%s", serverDriver.implementation())
            .isPositive();
        assertThat(stream.watcher(2).fragments()).as("%s", serverDriver.implementation()).isZero();
      }
    }
  }

  private static TxnRequest largeTxn(int number) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < KEYS_PER_REVISION; i++) {
      byte[] value = new byte[VALUE_BYTES];
      value[0] = (byte) number;
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(
                  PutRequest.newBuilder()
                      .setKey(Keys.ALL.get(i))
                      .setValue(ByteString.copyFrom(value))));
    }
    return txn.build();
  }

  private static Command watchFromStart(long id, boolean fragment) {
    return new Command.WatchCreate(
        0,
        WatchCreateRequest.newBuilder()
            .setKey(Keys.ZERO)
            .setRangeEnd(Keys.ZERO)
            .setStartRevision(1)
            .setWatchId(id)
            .setFragment(fragment)
            .build(),
        -1);
  }
}
