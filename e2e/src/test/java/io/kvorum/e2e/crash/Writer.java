package io.kvorum.e2e.crash;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.Values;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;

/// Sends sequential requests until the server is killed: puts, and transactions that put one key
/// and put or delete another. Values are unique, so each change can be identified.
final class Writer implements Runnable {
  /// What a writer puts.
  enum Load {
    /// Values on both sides of the blob threshold.
    MIXED,
    /// Values that fill log segments quickly, under so few keys that the store stays small.
    BULK
  }

  private static final int BULK_VALUE_BYTES = 500_000;

  private final KVGrpc.KVBlockingStub kv;
  private final String name;
  private final Load load;
  private final WriteJournal writeJournal;
  private final RandomGenerator random;
  private final AtomicBoolean stop;
  private final Set<String> present = new HashSet<>();

  Writer(
      Channel channel,
      String name,
      Load load,
      WriteJournal writeJournal,
      RandomGenerator random,
      AtomicBoolean stop) {
    this.kv = KVGrpc.newBlockingStub(channel);
    this.name = name;
    this.load = load;
    this.writeJournal = writeJournal;
    this.random = random;
    this.stop = stop;
  }

  @Override
  public void run() {
    for (int number = 0; !stop.get(); number++) {
      String value =
          switch (load) {
            case MIXED -> Values.label(name + "-" + number, random);
            case BULK -> Values.label(name + "-" + number, BULK_VALUE_BYTES);
          };
      List<WriteJournal.Change> changes = changes(value);
      try {
        writeJournal.recordAcknowledged(send(changes), changes);
        if (!changes.getLast().isDelete()) {
          present.add(changes.getLast().key());
        }
      } catch (StatusRuntimeException e) {
        writeJournal.recordUnknown(changes);
        return;
      }
    }
  }

  private List<WriteJournal.Change> changes(String value) {
    String key = name.charAt(0) + "/" + (load == Load.BULK ? 0 : random.nextInt(50));
    String second = key + "/second";
    WriteJournal.Change put = new WriteJournal.Change(key, value, false);
    if (random.nextInt(3) > 0) {
      return List.of(put);
    }
    // A delete produces an event only if the key exists, so only keys known to exist are deleted.
    return present.remove(second)
        ? List.of(put, new WriteJournal.Change(second, "", true))
        : List.of(put, new WriteJournal.Change(second, value, false));
  }

  private long send(List<WriteJournal.Change> changes) {
    if (changes.size() == 1) {
      return kv.put(put(changes.getFirst())).getHeader().getRevision();
    }
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    changes.forEach(change -> txn.addSuccess(operation(change)));
    return kv.txn(txn.build()).getHeader().getRevision();
  }

  private static RequestOp operation(WriteJournal.Change change) {
    return change.isDelete()
        ? RequestOp.newBuilder()
            .setRequestDeleteRange(
                DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(change.key())))
            .build()
        : RequestOp.newBuilder().setRequestPut(put(change)).build();
  }

  static PutRequest put(WriteJournal.Change change) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(change.key()))
        .setValue(Values.of(change.value()))
        .build();
  }
}
