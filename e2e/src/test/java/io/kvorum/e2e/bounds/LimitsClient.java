package io.kvorum.e2e.bounds;

import static io.kvorum.e2e.Polling.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.KVGrpc;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// The client of [LimitsIT]. It makes keys and values of the largest size, spreads its calls over
/// the members, and records which methods it has called. Thread-safe.
final class LimitsClient implements ClientInterceptor {
  static final int HEAP_MIB = 128;
  static final int MAX_TXN_OPS = 128;

  /// `--max-request-bytes`, less room for a request's other fields.
  static final int MAX_PAYLOAD_BYTES = (3 << 19) - 2_048;

  private static final int THREADS = 12;
  private static final ByteString PADDING = randomLetters();

  private final Cluster cluster;
  private final int maxKeyBytes;
  private final Set<String> calledMethods = ConcurrentHashMap.newKeySet();
  private final AtomicInteger nextMember = new AtomicInteger();

  LimitsClient(Cluster cluster, int maxKeyBytes) {
    this.cluster = cluster;
    this.maxKeyBytes = maxKeyBytes;
  }

  private static ByteString randomLetters() {
    StringBuilder letters = new StringBuilder();
    new Random(51).ints(MAX_PAYLOAD_BYTES, 'a', 'z' + 1).forEach(letters::appendCodePoint);
    return bytes(letters.toString());
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /// Returns the end of the range of keys with a prefix that ends with a slash.
  static ByteString rangeEnd(String prefix) {
    return bytes(prefix.substring(0, prefix.length() - 1) + "0");
  }

  /// Returns `size` bytes that start with the prefix and the index.
  static ByteString padded(String prefix, int index, int size) {
    ByteString start = bytes(prefix + "%06d".formatted(index));
    return start.concat(PADDING.substring(0, size - start.size()));
  }

  /// Returns how many items of a size it takes to exceed the heap.
  static int countToExceedHeap(int itemBytes) {
    return (HEAP_MIB << 20) / itemBytes * 9 / 8;
  }

  int maxKeyBytes() {
    return maxKeyBytes;
  }

  int longKeyCount() {
    return countToExceedHeap(maxKeyBytes);
  }

  ByteString longKey(String prefix, int index) {
    return padded(prefix, index, maxKeyBytes);
  }

  /// Makes a call. Returns empty if it is rejected because of a limit in docs/reference/limits.md.
  static <T> Optional<T> attempt(Supplier<T> call) {
    try {
      return Optional.of(call.get());
    } catch (StatusRuntimeException e) {
      if (!isAtLimit(e.getStatus())) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private static boolean isAtLimit(Status status) {
    return status.getCode() == Status.Code.RESOURCE_EXHAUSTED
        || String.valueOf(status.getDescription())
            .matches(".*(is too large|exceeds the read budget).*");
  }

  /// Repeats a call for as long as the members shed load, which includes closing the connection. A
  /// timeout is a failure.
  static <T> T retry(Supplier<T> call) {
    return await("a call to be admitted")
        .atMost(Duration.ofMinutes(5))
        .ignoreExceptionsMatching(
            e -> String.valueOf(e.getMessage()).matches(".*(too many requests|io exception)"))
        .until(call::get, _ -> true);
  }

  /// Reads a stream to its end, and returns the number of messages.
  static int drain(Iterator<?> responses) {
    int count = 0;
    for (; responses.hasNext(); responses.next()) {
      count++;
    }
    return count;
  }

  /// Runs a task for each index below `count`, several at a time.
  static void inParallel(int count, IntConsumer task) {
    try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
      List<CompletableFuture<Void>> tasks =
          IntStream.range(0, count)
              .mapToObj(index -> CompletableFuture.runAsync(() -> task.accept(index), threads))
              .toList();
      try {
        tasks.forEach(CompletableFuture::join);
      } finally {
        tasks.forEach(pending -> pending.cancel(false));
      }
    }
  }

  /// Attempts a call three times at once, two of them on the same member.
  static void burst(Supplier<?> call) {
    inParallel(3, _ -> attempt(call));
  }

  /// Returns a channel to a member, moving on to the next one after every other call.
  Channel channel() {
    List<ClusterMember> members = cluster.members();
    return channel(members.get(nextMember.getAndIncrement() / 2 % members.size()));
  }

  Channel channel(ClusterMember member) {
    return ClientInterceptors.intercept(member.channel(), this);
  }

  List<Channel> channels() {
    return cluster.members().stream().map(this::channel).toList();
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel());
  }

  Set<String> calledMethods() {
    return Set.copyOf(calledMethods);
  }

  @Override
  public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
      MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
    calledMethods.add(method.getFullMethodName());
    return next.newCall(method, options.withDeadlineAfter(Duration.ofMinutes(3)));
  }
}
