package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.proto.admin.Excerpt;
import io.kvorum.proto.admin.SearchMatch;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.SearchRequest.Scope;
import io.kvorum.proto.admin.SearchResponse;
import io.kvorum.proto.admin.ValueOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Finds the keys whose name or value matches a pattern (spec/admin.md §3.4).
final class SearchScan implements StoreScan<SearchResponse> {
  /// The cost of matching depends on the pattern, so a step is limited by time as well as by size.
  private static final Duration STEP_TIME = Duration.ofMillis(10);

  /// Searching a value of this size or more requires a permit. A smaller one takes at most a few
  /// MiB to search, however much decoding expands it.
  private static final int LARGE_VALUE_BYTES = 16 << 10;

  /// Limits how many large values are searched at once, to one for every 128 MiB of heap. Each
  /// takes several copies of its text, and the size of the thread pool does not bound that, because
  /// it depends on the number of processors. The semaphore is static, because the members in a JVM
  /// share its heap.
  private static final Semaphore LARGE_VALUE_PERMITS =
      new Semaphore(Math.clamp(Runtime.getRuntime().maxMemory() / (128 << 20), 1, 1024), true);

  /// An error quotes at most this much of a key, because it must fit in the response's trailers.
  private static final int MAX_NAMED_KEY_BYTES = 256;

  private final SearchRequest request;
  private final KeyRange range;
  private final LongSupplier nanoClock;
  private final ValueFormatter formatter;
  private final ChangedKeys keys = new ChangedKeys();

  private @Nullable SearchPattern pattern; // compiled by the first step, off the event loop
  private long revision;
  private long matchCount;
  private long responseBytes;

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  SearchScan(SearchRequest request, LongSupplier nanoClock) {
    if (request.getScope() == Scope.UNRECOGNIZED) {
      throw StoreScan.invalid("the scope is unknown");
    }
    StoreScan.checkLimit(request.getLimit());
    this.request = request;
    this.range =
        KeyRange.prefix(request.getPrefix())
            .intersect(request.hasSpan() ? Selection.toRange(request.getSpan()) : KeyRange.all());
    this.nanoClock = nanoClock;
    this.formatter =
        new ValueFormatter(
            ValueOptions.newBuilder().setRevealSecrets(request.getRevealSecrets()).build());
  }

  @Override
  public KeyRange range() {
    return range;
  }

  @Override
  public long retainedBytes() {
    return SearchPattern.heapBytes(request) + keys.heapBytes();
  }

  @Override
  public Step<SearchResponse> next(View view) {
    if (pattern == null) {
      pattern = new SearchPattern(request, nanoClock);
      revision = view.resolver().resolve(request.getAt());
    }
    SearchPattern compiled = pattern;
    SearchResponse.Builder response =
        SearchResponse.newBuilder().setHeader(view.header()).setRevision(revision);
    responseBytes = 0;
    long startNanos = nanoClock.getAsLong();
    keys.advance(
        view,
        0,
        key -> {
          key.at(revision)
              .flatMap(version -> match(compiled, version))
              .ifPresent(match -> add(match, response));
          return !response.getMore()
              && responseBytes < view.targetBytes()
              && nanoClock.getAsLong() - startNanos < STEP_TIME.toNanos();
        });
    // A compaction past the revision removes the keys that have since been deleted. The step would
    // miss those without an error, so check that the revision is still available.
    var unused = view.resolver().checkAvailable(revision);
    boolean isLast = keys.isDone() || response.getMore();
    return new Step<>(
        isLast || response.getMatchesCount() > 0 ? Optional.of(response.build()) : Optional.empty(),
        isLast);
  }

  private Optional<SearchMatch> match(SearchPattern compiled, StoredVersion version) {
    SearchMatch.Builder match =
        SearchMatch.newBuilder().setKey(version.key()).setModRevision(version.modRevision());
    try {
      if (request.getScope() != Scope.VALUES_ONLY) {
        match.setKeyMatches(compiled.find(version.key().toStringUtf8()).isPresent());
      }
      if (request.getScope() != Scope.KEYS_ONLY) {
        findInValue(compiled, version).ifPresent(match::setExcerpt);
      }
    } catch (SearchPattern.MatchTimeoutException e) {
      // A client that does not know `timed_out` would take the key for a match.
      if (!request.getSkipSlow()) {
        throw tooSlow(version.key()).withCause(e).asRuntimeException();
      }
      match.setTimedOut(true);
    }
    return match.getKeyMatches() || match.hasExcerpt() || match.getTimedOut()
        ? Optional.of(match.build())
        : Optional.empty();
  }

  private static Status tooSlow(ByteString key) {
    String name =
        key.size() <= MAX_NAMED_KEY_BYTES
            ? TextFormat.escapeBytes(key)
            : TextFormat.escapeBytes(key.substring(0, MAX_NAMED_KEY_BYTES)) + "...";
    return Status.FAILED_PRECONDITION.withDescription(
        "kvorum: matching one key or value took too long; simplify the pattern, or search a prefix without the key \"%s\""
            .formatted(name));
  }

  private Optional<Excerpt> findInValue(SearchPattern compiled, StoredVersion version) {
    boolean isLarge = version.valueSize() >= LARGE_VALUE_BYTES;
    if (isLarge) {
      LARGE_VALUE_PERMITS.acquireUninterruptibly();
    }
    try {
      return compiled.find(formatter.searchableText(version.load()));
    } finally {
      if (isLarge) {
        LARGE_VALUE_PERMITS.release();
      }
    }
  }

  private void add(SearchMatch match, SearchResponse.Builder response) {
    if (request.getLimit() > 0 && matchCount == request.getLimit()) {
      response.setMore(true);
    } else {
      matchCount++;
      responseBytes += match.getSerializedSize();
      response.addMatches(match);
    }
  }
}
