package io.kvorum.admin.inspect;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.HistorySample;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.admin.HistoryUsageResponse;
import io.kvorum.proto.admin.Usage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/// Estimates how the size of the history under a prefix is divided among its children and among the
/// writers (spec/admin.md §3.7).
///
/// Reading the whole history would take too long, so the store draws a fixed number of samples,
/// weighted by size. Each stands for a share of the history's bytes, and the estimate for a child
/// or a writer is the sum of its samples.
public final class HistoryBreakdown {
  /// The number of children, and of writers, that are reported. The largest come first.
  private static final int MAX_ITEMS = 100;

  /// A sample keeps this much of its key after the prefix, which bounds the memory for long keys.
  private static final int MAX_NAME_BYTES = 512;

  private final ByteString prefix;
  private final List<HistorySample> samples = new ArrayList<>(); // their keys lack the prefix

  /// Samples the history that `txn` sees, which takes a few thousand lookups.
  ///
  /// @throws io.kvorum.mvcc.RevisionOutOfRangeException if a concurrent compaction invalidates the
  ///   sampling
  public HistoryBreakdown(ReadTxn txn, ByteString prefix) {
    this.prefix = prefix;
    txn.sampleHistory(sample -> {
      ByteString key = sample.key();
      if (key.startsWith(prefix)) {
        ByteString name =
            key.substring(prefix.size(), Math.min(key.size(), prefix.size() + MAX_NAME_BYTES));
        // A substring would keep the whole key in memory.
        samples.add(
            new HistorySample(
                ByteString.copyFrom(name.asReadOnlyByteBuffer()), sample.user(), sample.bytes()));
      }
    });
  }

  /// The prefix or key that is mainly responsible for the size of the history.
  ///
  /// @param share its fraction of the history, from 0 to 1
  /// @param writer the principal that has caused the most history there; empty if it has no name
  public record Source(ByteString prefix, double share, String writer) {}

  /// Returns the most specific prefix that still explains the history, or empty if there is no
  /// history.
  ///
  /// It starts at the largest child, and descends into that child's largest child for as long as
  /// the latter has at least half of the total. For example, if `/registry/` has 95%,
  /// `/registry/events/` 70%, and `/registry/events/default/` 30%, the result is
  /// `/registry/events/`.
  public Optional<Source> mainSource() {
    long total = bytes(samples);
    if (total == 0) {
      return Optional.empty();
    }
    Directory directory = Directory.of(prefix, ByteString.EMPTY);
    Map.Entry<ByteString, Long> largest = children(directory).getFirst();
    while (directory.isSubdirectory(largest.getKey())) {
      directory = Directory.of(largest.getKey(), ByteString.EMPTY);
      Map.Entry<ByteString, Long> child = children(directory).getFirst();
      if (2 * child.getValue() < total) {
        break;
      }
      largest = child;
    }
    String writer = largestWriters(within(largest.getKey())).getFirst().getKey();
    return Optional.of(new Source(largest.getKey(), (double) largest.getValue() / total, writer));
  }

  HistoryUsageResponse.Builder toResponse(Directory directory) {
    HistoryUsageResponse.Builder response =
        HistoryUsageResponse.newBuilder().setHistoryBytes(bytes(samples));
    for (Map.Entry<ByteString, Long> child : children(directory)) {
      response
          .addChildrenBuilder()
          .setKey(child.getKey())
          .setDirectory(directory.isSubdirectory(child.getKey()))
          .setUsage(Usage.newBuilder().setHistoryBytes(child.getValue()));
    }
    for (Map.Entry<String, Long> writer : largestWriters(samples)) {
      response.addWritersBuilder().setPrincipal(writer.getKey()).setHistoryBytes(writer.getValue());
    }
    return response;
  }

  private List<Map.Entry<ByteString, Long>> children(Directory directory) {
    return largest(
        within(directory.prefix()),
        sample -> directory.childOf(prefix.concat(sample.key())),
        KEY_ORDER);
  }

  private static List<Map.Entry<String, Long>> largestWriters(List<HistorySample> samples) {
    return largest(samples, HistorySample::user, Comparator.naturalOrder());
  }

  private List<HistorySample> within(ByteString longerPrefix) {
    ByteString rest = longerPrefix.substring(prefix.size());
    return samples.stream().filter(sample -> sample.key().startsWith(rest)).toList();
  }

  private static <T> List<Map.Entry<T, Long>> largest(
      List<HistorySample> samples, Function<HistorySample, T> group, Comparator<T> order) {
    Map<T, Long> sizes = new TreeMap<>(order);
    samples.forEach(sample -> sizes.merge(group.apply(sample), sample.bytes(), Long::sum));
    return sizes.entrySet().stream()
        .sorted(Map.Entry.<T, Long>comparingByValue().reversed())
        .limit(MAX_ITEMS)
        .toList();
  }

  private static long bytes(List<HistorySample> samples) {
    return samples.stream().mapToLong(HistorySample::bytes).sum();
  }
}
