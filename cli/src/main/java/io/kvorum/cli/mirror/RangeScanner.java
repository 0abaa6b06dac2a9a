package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.ClientException;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;

/// The pairs of a range in the order of their keys. They are read in pages of at most a thousand
/// pairs, and of about a mebibyte.
final class RangeScanner {
  private static final int MOST_PAIRS = 1000;
  private static final int FIRST_PAIRS = 100;
  private static final long WANTED_BYTES = 1 << 20;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final RetryingClient side;
  private final long revision;
  private final Consumer<List<KeyValue>> whenRead;
  private final Queue<KeyValue> page = new ArrayDeque<>();
  private KeyRange rest;
  private int limit = FIRST_PAIRS;
  private boolean hasMore = true;

  /// @param revision at which all pages are read; 0 for the newest, which may change meanwhile
  /// @param whenRead gets the pairs of each page before they are returned
  RangeScanner(
      RetryingClient side, KeyRange range, long revision, Consumer<List<KeyValue>> whenRead) {
    this.side = side;
    this.rest = range;
    this.revision = revision;
    this.whenRead = whenRead;
  }

  /// The first pair that has not been taken. There is none at the end.
  Optional<KeyValue> first() {
    while (page.isEmpty() && hasMore) {
      readOn();
    }
    return Optional.ofNullable(page.peek());
  }

  void take() {
    KeyValue _ = page.remove();
  }

  private void readOn() {
    RangeResponse answer = nextPage();
    List<KeyValue> pairs = answer.getKvsList();
    hasMore = answer.getMore();
    if (hasMore) {
      rest = KeyRange.between(pairs.getLast().getKey().concat(ZERO), rest.end());
      limit = Math.clamp(WANTED_BYTES * pairs.size() / answer.getSerializedSize(), 1, MOST_PAIRS);
    }
    List<KeyValue> copied =
        pairs.stream().filter(pair -> !ProgressMarker.isKeptIn(pair.getKey())).toList();
    whenRead.accept(copied);
    page.addAll(copied);
  }

  /// Reads a page. If its values are so large that the client refuses the answer, reads a smaller
  /// one.
  private RangeResponse nextPage() {
    while (true) {
      Get get = Get.of(rest).revision(revision).limit(limit);
      try {
        return side.ask(client -> client.kv().get(get));
      } catch (ClientException e) {
        if (e.code() == Status.Code.OUT_OF_RANGE) {
          throw new ResyncException("revision " + revision + " has been compacted at the source");
        }
        if (!RetryingClient.isTooLarge(e) || limit == 1) {
          throw e;
        }
        limit = Math.max(1, limit / 8);
      }
    }
  }
}
