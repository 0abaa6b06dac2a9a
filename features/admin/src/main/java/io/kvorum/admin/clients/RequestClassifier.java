package io.kvorum.admin.clients;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.kv.TxnPath;
import io.kvorum.server.admission.LoadCounter.MessageKind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Determines the kind and the prefix under which a request is counted (spec/admin.md §5).
final class RequestClassifier {
  static final int MAX_PREFIX_BYTES = 128;

  /// The number of directories in a prefix. In Kubernetes, two select the resource type, as in
  /// `/registry/pods/`. With one, all of its load would fall under `/registry/`. With more, the
  /// load would be spread over so many prefixes that none would stand out.
  private static final int PREFIX_DEPTH = 2;

  private RequestClassifier() {}

  static MessageKind kind(Object request) {
    if (request instanceof TxnRequest txn) {
      return TxnPath.containsOperation(txn, op -> op.hasRequestPut() || op.hasRequestDeleteRange())
          ? MessageKind.WRITE_REQUEST
          : MessageKind.READ_REQUEST;
    }
    if (request instanceof PutRequest || request instanceof DeleteRangeRequest) {
      return MessageKind.WRITE_REQUEST;
    }
    return request instanceof RangeRequest ? MessageKind.READ_REQUEST : MessageKind.OTHER_REQUEST;
  }

  /// Returns the prefix of the request's key, or null if it has no key. The result is a copy,
  /// because a key shares its memory with the whole request.
  static @Nullable ByteString prefix(Object request) {
    ByteString key = key(request);
    return key.isEmpty()
        ? null
        : UnsafeByteOperations.unsafeWrap(key.substring(0, prefixLength(key)).toByteArray());
  }

  private static ByteString key(Object request) {
    return switch (request) {
      case RangeRequest range -> range.getKey();
      case PutRequest put -> put.getKey();
      case DeleteRangeRequest delete -> delete.getKey();
      case TxnRequest txn -> key(txn);
      default -> ByteString.EMPTY;
    };
  }

  /// Returns the key of a transaction's first operation, or else of its first comparison. The
  /// operation is preferred, because a comparison often checks a lock rather than the data.
  private static ByteString key(TxnRequest txn) {
    List<RequestOp> branch =
        txn.getSuccessCount() > 0 ? txn.getSuccessList() : txn.getFailureList();
    RequestOp first = branch.isEmpty() ? RequestOp.getDefaultInstance() : branch.getFirst();
    return switch (first.getRequestCase()) {
      case REQUEST_RANGE -> first.getRequestRange().getKey();
      case REQUEST_PUT -> first.getRequestPut().getKey();
      case REQUEST_DELETE_RANGE -> first.getRequestDeleteRange().getKey();
      case REQUEST_TXN, REQUEST_NOT_SET ->
          txn.getCompareCount() > 0 ? txn.getCompare(0).getKey() : ByteString.EMPTY;
    };
  }

  /// Returns the length of the key's leading directories, so `/registry/pods/default/web` counts
  /// under `/registry/pods/`. A key that has no directory is cut before its first digit, which
  /// usually starts an ID, so `session:4711` counts under `session:`.
  private static int prefixLength(ByteString key) {
    int limit = Math.min(key.size(), MAX_PREFIX_BYTES);
    int directoryEnd = 0;
    int firstDigit = limit;
    for (int i = 1, depth = 0; i < limit && depth < PREFIX_DEPTH; i++) {
      byte next = key.byteAt(i);
      if (next == '/') {
        directoryEnd = i + 1;
        depth++;
      } else if (next >= '0' && next <= '9') {
        firstDigit = Math.min(firstDigit, i);
      }
    }
    return directoryEnd > 0 ? directoryEnd : firstDigit;
  }
}
