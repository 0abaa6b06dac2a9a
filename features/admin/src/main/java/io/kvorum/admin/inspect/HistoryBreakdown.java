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

/// What the history under a prefix consists of, estimated from a sample (spec/admin.md §3.7).
public final class HistoryBreakdown {
  private static final int MAX_ITEMS = 100;
  private static final int MAX_NAME_BYTES = 512;

  private final ByteString prefix;
  private final List<HistorySample> samples = new ArrayList<>(); // their keys lack the prefix

  /// Samples the history of a pinned state, which takes some thousand lookups.
  ///
  /// @throws io.kvorum.mvcc.RevisionOutOfRangeException if a compaction overtakes it
  public HistoryBreakdown(ReadTxn txn, ByteString prefix) {
    this.prefix = prefix;
    txn.sampleHistory(
        sample -> {
          ByteString key = sample.key();
          if (key.startsWith(prefix)) {
            ByteString name =
                key.substring(prefix.size(), Math.min(key.size(), prefix.size() + MAX_NAME_BYTES));
            // A substring would keep the whole key in memory.
            samples.add(
                new HistorySample(
                    ByteString.copyFrom(name.asReadOnlyByteBuffer()),
                    sample.user(),
                    sample.bytes()));
          }
        });
  }

  /// The prefix or key that explains the history best.
  ///
  /// @param share its part of the history, from 0 to 1
  /// @param writer the principal that has caused most of that part; empty if it has no name
  public record Source(ByteString prefix, double share, String writer) {}

  /// Descends to the largest child for as long as that has at least half of the history.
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
