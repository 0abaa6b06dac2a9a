package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Shorthand for the calls that the tests of History, Diff and Rollback make.
record UndoClient(Channel channel) {
  AdminGrpc.AdminBlockingStub admin() {
    return AdminGrpc.newBlockingStub(channel);
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel);
  }

  long put(String key, String value) {
    return put(key, value, 0);
  }

  long put(String key, String value, long lease) {
    return kv().put(putRequest(key, value, lease)).getHeader().getRevision();
  }

  static PutRequest putRequest(String key, String value, long lease) {
    return PutRequest.newBuilder()
        .setKey(bytes(key))
        .setValue(bytes(value))
        .setLease(lease)
        .build();
  }

  long deletePrefix(String prefix) {
    return kv().deleteRange(deleteRequest(prefix)).getHeader().getRevision();
  }

  static DeleteRangeRequest deleteRequest(String prefix) {
    return DeleteRangeRequest.newBuilder().setKey(bytes(prefix)).setRangeEnd(end(prefix)).build();
  }

  long grant(long ttlSeconds) {
    return LeaseGrpc.newBlockingStub(channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build())
        .getID();
  }

  /// Returns the keys and values with a prefix, at a revision or, for 0, now.
  Map<String, String> get(String prefix, long revision) {
    Map<String, String> values = new TreeMap<>();
    kv().range(
            RangeRequest.newBuilder()
                .setKey(bytes(prefix))
                .setRangeEnd(end(prefix))
                .setRevision(revision)
                .build())
        .getKvsList()
        .forEach(kv -> values.put(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8()));
    return values;
  }

  List<RollbackResponse> rollback(RollbackRequest.Builder request) {
    return all(admin().rollback(request.build()));
  }

  static RollbackRequest.Builder rollbackOf(String prefix, long revision) {
    return RollbackRequest.newBuilder().setSelector(prefix(prefix)).setTo(at(revision));
  }

  static KeySelector prefix(String prefix) {
    return KeySelector.newBuilder().addPrefixes(bytes(prefix)).build();
  }

  static KeySelector key(String key) {
    return KeySelector.newBuilder().addKeys(bytes(key)).build();
  }

  /// Returns `key KIND RESULT` for each action.
  static List<String> actions(List<RollbackResponse> responses) {
    return responses.stream()
        .flatMap(response -> response.getActionsList().stream())
        .map(action ->
            action.getKey().toStringUtf8() + " " + action.getKind() + " " + action.getResult())
        .toList();
  }

  static <T> List<T> all(Iterator<T> responses) {
    List<T> list = new ArrayList<>();
    responses.forEachRemaining(list::add);
    return list;
  }

  static RevisionSelector at(long revision) {
    return RevisionSelector.newBuilder().setRevision(revision).build();
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static ByteString end(String prefix) {
    return KeyRange.prefix(bytes(prefix)).end().orElseThrow();
  }
}
