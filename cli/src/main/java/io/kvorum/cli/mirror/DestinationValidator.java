package io.kvorum.cli.mirror;

import static io.kvorum.cli.output.Formatting.quote;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.Optional;

/// Prevents the mirror from overwriting data that it did not write.
///
/// @param range the keys to replicate
record DestinationValidator(
    RetryingClient source, RetryingClient destination, KeyRange range, KeyRange markerKey) {
  /// Large enough to skip over the markers of other mirrors.
  private static final int SAMPLE_KEYS = 100;

  /// Verifies that every key on the destination was written by a mirror of this source. Does not
  /// detect keys deleted by other clients.
  void requireOnlyMirroredKeys(ProgressMarker marker, long clusterId) {
    if (marker.exists() && marker.clusterId() != clusterId) {
      throw new CommandException(
          "the destination mirrors cluster %x, but the source is cluster %x; use --overwrite to replace its keys"
              .formatted(marker.clusterId(), clusterId));
    }
    Get modifiedKeysRequest =
        Get.of(range).minModRevision(marker.modRevision() + 1).keysOnly().limit(SAMPLE_KEYS);
    Optional<ByteString> conflictingKey =
        destination.get(modifiedKeysRequest).getKvsList().stream()
            .map(KeyValue::getKey)
            .filter(key -> !ProgressMarker.isMarkerKey(key))
            .findFirst();
    if (conflictingKey.isEmpty()) {
      return;
    }
    if (!ProgressMarker.read(destination, markerKey).value().equals(marker.value())) {
      throw new ResyncException("an earlier mirror was still writing");
    }
    String problem =
        marker.exists()
            ? "was modified on the destination after the mirror stopped; use --overwrite to replace it"
            : "already exists on the destination; use --overwrite to replace all keys, or --from-revision after a restore";
    throw new CommandException("key " + quote(conflictingKey.get()) + " " + problem);
  }

  /// Verifies that the destination matches the source at `revision`. Keys with a lease may be
  /// missing, because the lease may have expired since the restore.
  void requireRestoredFrom(long revision) {
    new KeyDiff(
            new RangeScanner(source, range, revision, _ -> {}),
            RangeScanner.latest(destination, range))
        .forEach(
            mismatch -> {
              boolean mayHaveExpired =
                  mismatch.destination().isEmpty()
                      && mismatch.source().orElseThrow().getLease() != 0;
              if (!mayHaveExpired) {
                throw new CommandException(
                    "key %s differs from the source at revision %d; use --overwrite to replace all keys"
                        .formatted(quote(mismatch.key()), revision));
              }
            });
  }

  /// Verifies that the marker just written is not visible on the source; otherwise, the mirror
  /// would replay its own writes forever. Comparing cluster IDs is not enough, because clusters
  /// with default settings have the same ID.
  void requireDistinctClusters() {
    ByteString markerValue = ProgressMarker.read(destination, markerKey).value();
    try {
      if (source.get(Get.of(markerKey)).getKvsList().stream()
          .anyMatch(marker -> marker.getValue().equals(markerValue))) {
        throw new CommandException("the source and the destination are the same cluster");
      }
    } catch (RpcException e) {
      // The source user may be restricted to the prefix.
      if (e.code() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
    }
  }
}
