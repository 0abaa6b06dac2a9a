package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.proto.mvcc.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Keeps a mirror from replacing keys that somebody else has written here.
///
/// @param range the keys that are copied
/// @param progress the key with the progress
record DestinationCheck(
    RetryingClient source, RetryingClient destination, KeyRange range, KeyRange progress) {
  /// Enough to find a key that is copied among those with the progress of other mirrors.
  private static final int SOME_KEYS = 100;

  /// Requires that all keys here were written by mirrors of this source, except for those that have
  /// been deleted.
  void requireOnlyCopies(ProgressMarker known, long cluster) {
    if (known.exists() && known.cluster() != cluster) {
      throw new MirrorFailure(
          "the keys here are a copy of cluster %x, and the source is cluster %x; --overwrite replaces them"
              .formatted(known.cluster(), cluster));
    }
    Get changed = Get.of(range).changedSince(known.writtenAt() + 1).keysOnly().limit(SOME_KEYS);
    Optional<ByteString> foreign =
        destination.ask(client -> client.kv().get(changed)).getKvsList().stream()
            .map(KeyValue::getKey)
            .filter(key -> !ProgressMarker.isKeptIn(key))
            .findFirst();
    if (foreign.isEmpty()) {
      return;
    }
    if (!ProgressMarker.read(destination, progress).value().equals(known.value())) {
      throw new ResyncException("an earlier mirror was still writing");
    }
    throw new MirrorFailure(
        text(foreign.get())
            + (known.exists()
                ? " was written here after the mirror had ended; --overwrite replaces such keys"
                : " is here already; --overwrite replaces all keys, --from-revision goes on after a restore"));
  }

  /// Requires that the keys here are those that the source had at `revision`. Only keys with leases
  /// may be missing, because these may have ended since the restore.
  void requireRestored(long revision) {
    new KeyDiff(
            new RangeScanner(source, range, revision, _ -> {}),
            new RangeScanner(destination, range, 0, _ -> {}))
        .forEachDifference(
            pair -> {
              boolean mayHaveEnded =
                  pair.here().isEmpty() && pair.there().orElseThrow().getLease() != 0;
              if (!mayHaveEnded) {
                ByteString key = pair.there().or(pair::here).orElseThrow().getKey();
                throw new MirrorFailure(
                    "%s is not here as it was at the source at revision %d; --overwrite replaces all keys"
                        .formatted(text(key), revision));
              }
            });
  }

  /// Requires that the source is another cluster than this one. Otherwise the mirror would copy its
  /// own changes again and again. The ids of clusters do not help: they are equal if both were
  /// started with the default settings.
  void requireOtherCluster() {
    ByteString here = ProgressMarker.read(destination, progress).value();
    if (here.equals(source.ask(this::progressOrNone))) {
      throw new MirrorFailure("--from names this cluster; it must name another one");
    }
  }

  /// Reads the same key at the source. The user there may not be allowed to.
  private CompletableFuture<ByteString> progressOrNone(Client client) {
    return client
        .kv()
        .get(Get.of(progress))
        .thenApply(
            found -> found.getKvsCount() == 0 ? ByteString.EMPTY : found.getKvs(0).getValue())
        .exceptionallyCompose(
            failure ->
                isDenied(failure)
                    ? CompletableFuture.completedFuture(ByteString.EMPTY)
                    : CompletableFuture.failedFuture(failure));
  }

  private static boolean isDenied(Throwable failure) {
    return failure.getCause() instanceof ClientException refusal
        && refusal.code() == Status.Code.PERMISSION_DENIED;
  }

  private static String text(ByteString key) {
    return "the key " + key.toString(StandardCharsets.ISO_8859_1);
  }
}
