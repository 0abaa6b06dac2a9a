package io.kvorum.benchmarks.cluster;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.errorprone.annotations.FormatMethod;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.RunInfo;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.Child;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/// Lists and searches a large store, and restores a deleted prefix while other clients write.
/// Checks every result, and writes the figures to `results/admin.md`.
public final class AdminBenchmark {
  private static final int DIRECTORIES = 100;
  private static final int VALUE_BYTES = 256;
  private static final int LIST_ROUNDS = 21;
  private static final int SCAN_ROUNDS = 3;
  private static final int PAGE_SIZE = 1000;
  private static final int WRITERS = 4;
  private static final Duration BASELINE = Duration.ofSeconds(3);

  private static final String ROOT = "/registry/";

  /// The first ten directories.
  private static final ByteString DELETED_PREFIX = copyFromUtf8(ROOT + "0");

  private static final ByteString DELETED_END = copyFromUtf8(ROOT + "1");

  private final ClusterMember member;
  private final AdminGrpc.AdminBlockingStub admin;
  private final int keysPerDirectory;
  private final List<String> lines = new ArrayList<>();

  private AdminBenchmark(ClusterMember member, int keys) {
    this.member = member;
    this.admin = AdminGrpc.newBlockingStub(member.channel());
    this.keysPerDirectory = keys / DIRECTORIES;
  }

  /// Runs the benchmark.
  ///
  /// @param arguments the number of keys, in thousands; at least 10
  public static void main(String[] arguments) throws IOException, InterruptedException {
    int thousands = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1000;
    Path directory = Files.createTempDirectory("admin");
    try (Cluster cluster = Cluster.builder(directory).size(1).start()) {
      AdminBenchmark benchmark = new AdminBenchmark(cluster.member(0), thousands * 1000);
      benchmark.report("# `benchmarks/run admin %d`%n", thousands);
      benchmark.report(
          "%s. One member; %,d keys with values of %d bytes, in %d directories.%n",
          RunInfo.summary(), thousands * 1000, VALUE_BYTES, DIRECTORIES);
      benchmark.run();
      var _ = Files.write(RunInfo.root().resolve("benchmarks/results/admin.md"), benchmark.lines);
    }
    Directories.delete(directory); // retained for debugging after a failure
  }

  private void run() throws IOException, InterruptedException {
    for (int i = 0; i < DIRECTORIES; i++) {
      String prefix = String.format(Locale.ROOT, "%s%02d/", ROOT, i);
      new BulkWriter(prefix, member.endpoint(), ValueGenerator.random(VALUE_BYTES))
          .fill(new BenchmarkKeys(prefix, keysPerDirectory));
    }
    RevisionSelector filled =
        RevisionSelector.newBuilder()
            .setRevision(member.status().getHeader().getRevision())
            .build();
    ListRequest root = ListRequest.newBuilder().setPrefix(copyFromUtf8(ROOT)).build();
    ListRequest page =
        ListRequest.newBuilder()
            .setPrefix(copyFromUtf8(ROOT + "50/"))
            .setLimit(DIRECTORIES)
            .build();

    report("| call | first, ms | median, ms | slowest, ms | server CPU per call, ms |");
    report("|---|--:|--:|--:|--:|");
    measure("`ls` or `du` of the 100 directories", LIST_ROUNDS, () -> list(root, keysPerDirectory));
    measure("`ls` of the first 100 keys of a directory", LIST_ROUNDS, () -> list(page, 1));
    measure("`search` of all keys and values", SCAN_ROUNDS, this::search);
    var _ =
        member
            .kv()
            .deleteRange(
                DeleteRangeRequest.newBuilder()
                    .setKey(DELETED_PREFIX)
                    .setRangeEnd(DELETED_END)
                    .build());
    measure(
        "`ls` of the 100 directories, as they were before ten were deleted",
        LIST_ROUNDS,
        () -> list(root.toBuilder().setAt(filled).build(), keysPerDirectory));

    report(
        "%nThe deleted directories are then restored, while %d clients each send one put after another.%n",
        WRITERS);
    report("| phase | time, s | puts/s | failed puts | p50, ms | p99, ms | max, ms |");
    report("|---|--:|--:|--:|--:|--:|--:|");
    whileWriting("before the rollback", () -> Thread.sleep(BASELINE));
    whileWriting(
        String.format(Locale.ROOT, "rollback of %,d keys", deletedKeys()), () -> rollBack(filled));
    verify(filled.getRevision());
    report("%nAfterward, the keys and values of the prefix equal those at the target revision.");
  }

  private long deletedKeys() {
    return 10L * keysPerDirectory;
  }

  private void measure(String label, int rounds, Runnable call)
      throws IOException, InterruptedException {
    ProcessUsage.awaitIdle(member.pid());
    double cpuBefore = ProcessUsage.of(member.pid()).cpuSeconds();
    List<Double> millis = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      long startNanos = System.nanoTime();
      call.run();
      millis.add((System.nanoTime() - startNanos) / 1e6);
    }
    double cpuMillis = (ProcessUsage.of(member.pid()).cpuSeconds() - cpuBefore) * 1e3 / rounds;
    report(
        "| %s | %,.0f | %,.0f | %,.0f | %,.0f |",
        label, millis.getFirst(), Median.of(millis), Collections.max(millis), cpuMillis);
  }

  private void list(ListRequest request, long keysPerChild) {
    List<Child> children = new ArrayList<>();
    admin.list(request).forEachRemaining(response -> children.addAll(response.getChildrenList()));
    check(
        children.size() == DIRECTORIES
            && children.stream().allMatch(child -> child.getUsage().getKeys() == keysPerChild),
        "the listing is wrong");
  }

  private void search() {
    admin
        .search(SearchRequest.newBuilder().setPattern("occurs nowhere").build())
        .forEachRemaining(
            response -> check(response.getMatchesCount() == 0, "the search found a match"));
  }

  private void rollBack(RevisionSelector target) {
    Iterator<RollbackResponse> responses =
        admin.rollback(
            RollbackRequest.newBuilder()
                .setSelector(KeySelector.newBuilder().addPrefixes(DELETED_PREFIX))
                .setTo(target)
                .setReportLimit(1)
                .build());
    RollbackSummary summary = RollbackSummary.getDefaultInstance();
    while (responses.hasNext()) {
      summary = responses.next().getSummary();
    }
    check(
        summary.getState() == RollbackSummary.State.COMPLETE
            && summary.getRestored() == deletedKeys(),
        "the rollback is incomplete: " + summary);
  }

  /// Compares the prefix with its earlier state by means of etcd's API.
  private void verify(long revision) {
    ByteString start = DELETED_PREFIX;
    for (long verified = 0; verified <= deletedKeys(); verified += PAGE_SIZE) {
      List<Map.Entry<ByteString, ByteString>> page = page(start, revision);
      check(page.equals(page(start, 0)), "the prefix differs after " + start.toStringUtf8());
      start = page.isEmpty() ? start : page.getLast().getKey().concat(copyFromUtf8("\0"));
    }
  }

  private List<Map.Entry<ByteString, ByteString>> page(ByteString start, long revision) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(start)
            .setRangeEnd(DELETED_END)
            .setRevision(revision)
            .setLimit(PAGE_SIZE)
            .build();
    return member.kv().range(request).getKvsList().stream()
        .map(kv -> Map.entry(kv.getKey(), kv.getValue()))
        .toList();
  }

  private interface Phase {
    void run() throws InterruptedException;
  }

  private void whileWriting(String label, Phase phase) throws InterruptedException {
    Histogram micros = new ConcurrentHistogram(3);
    AtomicLong failures = new AtomicLong();
    AtomicBoolean isDone = new AtomicBoolean();
    long startNanos = System.nanoTime();
    double seconds;
    try (ExecutorService writers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < WRITERS; i++) {
        PutRequest put =
            PutRequest.newBuilder()
                .setKey(copyFromUtf8("/writers/" + i))
                .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
                .build();
        writers.execute(() -> write(put, isDone, micros, failures));
      }
      try {
        phase.run();
        seconds = (System.nanoTime() - startNanos) / 1e9;
      } finally {
        isDone.set(true);
      }
    }
    report(
        "| %s | %.1f | %,.0f | %d | %.1f | %.1f | %.1f |",
        label,
        seconds,
        micros.getTotalCount() / seconds,
        failures.get(),
        micros.getValueAtPercentile(50) / 1e3,
        micros.getValueAtPercentile(99) / 1e3,
        micros.getMaxValue() / 1e3);
  }

  private void write(PutRequest put, AtomicBoolean isDone, Histogram micros, AtomicLong failures) {
    ManagedChannel channel = FixedRateWriters.newChannel(member.endpoint());
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    while (!isDone.get()) {
      long startNanos = System.nanoTime();
      try {
        var _ = kv.withDeadlineAfter(5, TimeUnit.SECONDS).put(put);
        micros.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNanos));
      } catch (StatusRuntimeException e) {
        failures.incrementAndGet();
      }
    }
    channel.shutdownNow();
  }

  private static void check(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalStateException(problem);
    }
  }

  @FormatMethod
  private void report(String format, Object... arguments) {
    lines.add(String.format(Locale.ROOT, format, arguments));
    System.out.println(lines.getLast());
  }
}
