package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Normalizes a Range response where the API allows more than one result. Key-values that tie in
/// the sort order can appear in any order, and the limit can cut off any of them (spec/api.md
/// §3.1).
final class RangeNormalizer {
  private static final Comparator<KeyValue> BY_KEY =
      Comparator.comparing(KeyValue::getKey, ByteString.unsignedLexicographicalComparator());

  private RangeNormalizer() {}

  static RangeResponse of(RangeRequest request, RangeResponse response) {
    List<KeyValue> normalized = new ArrayList<>();
    int from = 0;
    while (from < response.getKvsCount()) {
      int to = endOfTies(request, response, from);
      List<KeyValue> ties = new ArrayList<>(response.getKvsList().subList(from, to));
      boolean isTruncated = to == response.getKvsCount() && response.getMore();
      if (isTruncated && !isByKey(request)) {
        ties.replaceAll(kv -> sortFieldOnly(request, kv));
      }
      ties.sort(BY_KEY);
      normalized.addAll(ties);
      from = to;
    }
    if (request.getKeysOnly()) {
      normalized.replaceAll(kv -> kv.toBuilder().clearLease().build());
    }
    return response.toBuilder().clearKvs().addAllKvs(normalized).build();
  }

  private static int endOfTies(RangeRequest request, RangeResponse response, int from) {
    KeyValue first = sortFieldOnly(request, response.getKvs(from));
    int to = from + 1;
    while (to < response.getKvsCount()
        && sortFieldOnly(request, response.getKvs(to)).equals(first)) {
      to++;
    }
    return to;
  }

  private static boolean isByKey(RangeRequest request) {
    return request.getSortTarget() == SortTarget.KEY;
  }

  /// Returns the key-value with only its sort field set. With keys_only, all key-values tie when
  /// sorted by value.
  private static KeyValue sortFieldOnly(RangeRequest request, KeyValue kv) {
    KeyValue.Builder sorted = KeyValue.newBuilder();
    return switch (request.getSortTarget()) {
      case KEY, UNRECOGNIZED -> sorted.setKey(kv.getKey()).build();
      case VERSION -> sorted.setVersion(kv.getVersion()).build();
      case CREATE -> sorted.setCreateRevision(kv.getCreateRevision()).build();
      case MOD -> sorted.setModRevision(kv.getModRevision()).build();
      case VALUE -> sorted.setValue(kv.getValue()).build();
    };
  }
}
